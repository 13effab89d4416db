import { readLlmConfig } from '../../adapters/llm/config.ts';
import { createLlm } from '../../adapters/llm/llm.ts';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import { openDatabase } from '../../adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../adapters/store/sqlite/store.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { DefaultConfig } from '../../contracts/config/settings.ts';
import { notConfigured } from '../../contracts/llm/call.ts';
import type { LlmPorts } from '../../core/llm/client.ts';
import type { Secrets } from '../../core/platform/ports/configuration.ts';
import type { Llm } from '../../core/platform/ports/llm.ts';
import { createSettingsReader } from '../../core/platform/store/settings.ts';
import { locateDocs } from './docs.ts';

/**
 * Creates the `Llm` port from the `LLM_*` environment variables. It is disabled if they are not set.
 *
 * @throws MendgateError `InvalidInput` if they are incomplete or invalid.
 */
export const createLocalLlm = (env: NodeJS.ProcessEnv, secrets?: Secrets): Llm =>
  createLlm(readLlmConfig(env, locateDocs('docs/guides/connect-llm.md')), { secrets });

/**
 * Provides the ports of `callLlm` to a command that runs without a server. Calls are recorded in memory, so the budget
 * applies to each run separately.
 *
 * @throws MendgateError `InvalidInput` if no LLM is configured.
 */
export function openOfflineLlm(config: DefaultConfig, env: NodeJS.ProcessEnv): { ports: LlmPorts; close(): void } {
  const llm = createLocalLlm(env);
  if (llm.models === undefined) throw new MendgateError('InvalidInput', notConfigured.message, notConfigured.hint);
  const database = openDatabase(':memory:');
  const store = createSqliteStore(database);
  return {
    ports: { llm, store, settings: createSettingsReader(store, config), clock: systemClock },
    close: () => database.close(),
  };
}
