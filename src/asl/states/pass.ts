import { loadDataFlow } from '../data-flow.ts';
import { checkFields } from '../fields.ts';
import type { StateLoader } from '../state.ts';
import { loadTransition } from './transition.ts';

const fields = ['Type', 'Comment', 'InputPath', 'OutputPath', 'Parameters', 'Result', 'ResultPath', 'Next', 'End'];

/** Compiles a Pass state. Its result is `Result` if set, and otherwise the input after Parameters. */
export const loadPass: StateLoader = (raw, location) => {
  checkFields(raw, fields, location);
  const flow = loadDataFlow(raw, location);
  const transition = loadTransition(raw, location);
  const result = raw.Result;
  return {
    ...transition,
    retry: [],
    catch: [],
    enter: (frame) => {
      const payload = flow.payload(frame);
      return transition.leave(flow.output(frame, result === undefined ? payload : result));
    },
  };
};
