import * as z from 'zod';
import { StepInput } from '../incidents/workflow-state.ts';
import { defineStep } from './step.ts';
import { storeTriage } from './triage-with-llm.ts';

/** Asks for the model's assessment once the rules have planned or escalated. It writes only to the LLM partition. */
export const adviseWithLlm = defineStep({
  id: 'advise-with-llm',
  name: 'Advise with LLM',
  input: z.strictObject({ ...StepInput.shape, clusterState: z.string() }),
  async run(ports, input) {
    await storeTriage(ports, input);
    return { branch: 'done' };
  },
});
