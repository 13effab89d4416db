import { loadDataFlow } from '../data-flow.ts';
import { checkFields, readString } from '../fields.ts';
import type { StateLoader } from '../state.ts';

/** Compiles a Fail state. */
export const loadFail: StateLoader = (raw, location) => {
  checkFields(raw, ['Type', 'Comment', 'Error', 'Cause'], location);
  const error = readString(raw, 'Error', location) ?? '';
  const cause = readString(raw, 'Cause', location) ?? '';
  return {
    targets: [],
    isTerminal: true,
    retry: [],
    catch: [],
    enter: () => ({ kind: 'fail', error, cause }),
  };
};

/** Compiles a Succeed state. */
export const loadSucceed: StateLoader = (raw, location) => {
  checkFields(raw, ['Type', 'Comment', 'InputPath', 'OutputPath'], location);
  const flow = loadDataFlow(raw, location);
  return {
    targets: [],
    isTerminal: true,
    retry: [],
    catch: [],
    enter: (frame) => ({ kind: 'succeed', output: flow.passThrough(frame) }),
  };
};
