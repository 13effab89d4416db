// A recording replays what a model once replied about one simulated outage. Its name takes the place of a model's name,
// so it is recognized in the same way in this process and behind the HTTP API of an emulator.
import { simulatedClusterId } from '../../contracts/deployment/simulation.ts';

const prefix = 'recording.';

/** Returns the model name of the recording for a namespace of the simulated cluster. */
export const toRecordingName = (namespace: string): string => prefix + namespace;

/** Whether a model name stands for a recording. */
export const isRecording = (model: string): boolean => model.startsWith(prefix);

/** Whether a recording is about the location of an incident. This is never true for a real cluster. */
export const isRecordingOf = (
  recording: string | undefined,
  { cluster, namespace }: { cluster?: string | undefined; namespace?: string | undefined },
): boolean => cluster === simulatedClusterId && namespace !== undefined && recording === toRecordingName(namespace);

/** Whether a model is configured, or a recording stands in for one at the location of an incident. */
export const hasModelFor = (
  { models, recording }: { models: object | undefined; recording?: string },
  location: Parameters<typeof isRecordingOf>[1],
): boolean => models !== undefined || isRecordingOf(recording, location);
