import { MendgateError } from '../../../contracts/common/errors.ts';
import { CheckWarning } from '../../../contracts/deployment/self-test.ts';
import type { LlmTier } from '../../../contracts/llm/call.ts';
import { checkTier } from '../../../core/llm/check.ts';
import type { Store } from '../../../core/platform/ports/storage.ts';
import { describeTestCall } from '../../../views/llm/call.ts';
import { type Check, turnedOffError } from './check.ts';

/** Keeps the call out of the budget, the usage report and the health status. */
const discardingStore: Store = {
  get: async () => undefined,
  query: async () => ({ items: [] }),
  queryIndex: async () => ({ items: [] }),
  write: async () => ({ ok: true }),
};

/** Makes the test calls of `mendgate doctor`. */
export const checkModel =
  (tier: LlmTier): Check<'llm' | 'settings' | 'clock'> =>
  async (ports, tenant) => {
    if (ports.llm.models === undefined) throw turnedOffError('the LLM');
    const result = await checkTier({ ...ports, store: discardingStore }, tenant, tier);
    if (result.failure) throw new MendgateError('Unprocessable', result.failure.message, result.failure.hint);
    if (result.warnings.length > 0) throw new CheckWarning(describeTestCall(result));
    return describeTestCall(result);
  };
