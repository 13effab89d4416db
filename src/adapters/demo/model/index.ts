import type { ChatMessage, Llm } from '../../../core/platform/ports/llm.ts';
import { toRecordingName } from '../../../shared/llm/recording.ts';
import { getScenario } from '../monitor.ts';
import feed from './feed.json' with { type: 'json' };
import { type Reply, selectReply } from './replay.ts';

/** The model name under which the investigation of the `feed` outage is replayed. */
export const recordedModel = toRecordingName(getScenario('feed').namespace);

/** Returns the next reply of that investigation, or an answer without a finding if the conversation is another one. */
export const replayReply = (messages: readonly ChatMessage[]): Reply => selectReply(feed, messages);

/** The `Llm` port of a demo that has no model. */
export const recordedLlm: Llm = {
  models: undefined,
  recording: recordedModel,
  complete: async ({ messages }) => ({
    ok: true,
    ...replayReply(messages),
    truncated: false,
    usage: { inputTokens: 0, outputTokens: 0 },
  }),
};
