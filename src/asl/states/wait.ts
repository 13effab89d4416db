import { loadDataFlow, resolvePath } from '../data-flow.ts';
import { type DefinitionLocation, runtimeError } from '../errors.ts';
import { checkFields, loadSourcePath, readNumber, readString } from '../fields.ts';
import type { Json, JsonObject } from '../json.ts';
import type { StateFrame, StateLoader } from '../state.ts';
import { parseTimestamp } from '../timestamp.ts';
import { loadTransition } from './transition.ts';

const timeFields = ['Seconds', 'SecondsPath', 'Timestamp', 'TimestampPath'];
const fields = ['Type', 'Comment', 'InputPath', 'OutputPath', 'Next', 'End', ...timeFields];

/** AWS, "Wait workflow state": "an integer value from 0 to 99999999". */
const maxSeconds = 99_999_999;

/** Compiles a Wait state. The delay is measured from state entry, so a restart does not reset it. */
export const loadWait: StateLoader = (raw, location) => {
  checkFields(raw, fields, location);
  const flow = loadDataFlow(raw, location);
  const transition = loadTransition(raw, location);
  const present = timeFields.filter((key) => raw[key] !== undefined);
  if (present.length !== 1) {
    location.report(
      `exactly one of ${timeFields.join(', ')} is required, found ${present.length === 0 ? 'none' : present.join(' and ')}`,
    );
  }
  const until = loadWakeTime(raw, location);
  return {
    ...transition,
    retry: [],
    catch: [],
    enter: (frame) => ({ kind: 'sleep', until: until(frame, flow.effectiveInput(frame)) }),
    wake: (frame) => transition.leave(flow.passThrough(frame)),
  };
};

function loadWakeTime(raw: JsonObject, location: DefinitionLocation): (frame: StateFrame, input: Json) => number {
  const seconds = readNumber(raw, 'Seconds', location, { min: 0, max: maxSeconds, integer: true });
  const timestamp = readString(raw, 'Timestamp', location);
  const secondsPath = loadSourcePath(raw.SecondsPath, location.child('SecondsPath'));
  const timestampPath = loadSourcePath(raw.TimestampPath, location.child('TimestampPath'));
  const fixed = timestamp === undefined ? undefined : parseTimestamp(timestamp);
  if (timestamp !== undefined && fixed === undefined) {
    location.child('Timestamp').report(`${JSON.stringify(timestamp)} is not a timestamp like 2026-08-18T17:33:00Z`);
  }
  return (frame, input) => {
    if (fixed !== undefined) return fixed;
    if (timestampPath !== undefined) return expectTimestamp(resolvePath(timestampPath, input, frame, 'TimestampPath'));
    const wait = secondsPath === undefined ? (seconds ?? 0) : resolvePath(secondsPath, input, frame, 'SecondsPath');
    return frame.enteredAt + expectSeconds(wait) * 1000;
  };
}

function expectTimestamp(value: Json): number {
  const ms = typeof value === 'string' ? parseTimestamp(value) : undefined;
  if (ms === undefined) throw runtimeError('TimestampPath must resolve to a timestamp like 2026-08-18T17:33:00Z');
  return ms;
}

function expectSeconds(value: Json): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= maxSeconds) return value;
  throw runtimeError(`SecondsPath must resolve to an integer from 0 to ${maxSeconds}`);
}
