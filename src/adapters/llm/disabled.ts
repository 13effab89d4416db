import { notConfigured } from '../../contracts/llm/call.ts';
import type { Llm } from '../../core/platform/ports/llm.ts';

/** The port of a deployment without an LLM. */
export const disabledLlm: Llm = {
  models: undefined,
  complete: async () => ({ ok: false, failure: notConfigured, mayBeBilled: false }),
};
