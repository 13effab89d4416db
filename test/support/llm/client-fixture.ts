import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import * as z from 'zod';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import { callLlm, type LlmRequest } from '../../../src/core/llm/client.ts';
import { readIncidentUsage } from '../../../src/core/llm/usage.ts';
import { openOfflineLlm } from '../../../src/runtime/local/llm.ts';

export const bundledConfigDir = join(import.meta.dirname, '../../../layers/default-config');
const Choice = z.strictObject({ action: z.enum(['restart', 'wait']) });
export const sampleRequest = {
  tenant: 'acme',
  incident: 'A',
  task: 'drafting',
  schema: Choice,
  input: 'The pod crashed.',
} as const;

/** Opens the LLM client with a short prompt, a fixed clock and no retry delay, until the test ends. */
export function openClient(env: NodeJS.ProcessEnv, configure?: (config: DefaultConfig) => void) {
  const config = readLayerConfig(bundledConfigDir);
  config.prompts.drafting = 'Choose an action.';
  // Without an effort, a request reserves no room for thinking.
  Object.assign(config.llm.tasks.drafting, { maxTokens: 2000, effort: undefined });
  config.llm.retry.initialDelaySeconds = 0;
  for (const task of Object.values(config.llm.tasks))
    Object.assign(task ?? {}, { timeoutSeconds: 300, deadlineSeconds: 900 });
  configure?.(config);
  const { ports, close } = openOfflineLlm(config, env);
  onTestFinished(close);
  ports.clock = { now: () => '2026-03-01T23:59:00.000Z' };
  return {
    config,
    ports,
    ask: (request: Partial<LlmRequest<unknown>> = {}) => callLlm<unknown>(ports, { ...sampleRequest, ...request }),
    readTotal: async () => (await readIncidentUsage(ports.store, sampleRequest.tenant, sampleRequest.incident)).total,
  };
}
