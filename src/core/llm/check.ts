import * as z from 'zod';
import type { SettingName, SettingValue } from '../../contracts/config/settings.ts';
import { connectionTestId, type LlmTier } from '../../contracts/llm/call.ts';
import type { Settings } from '../platform/ports/configuration.ts';
import { callLlm, type LlmPorts, type LlmResult } from './client.ts';

/** Asks a tier's model for a trivial structured reply, with the request options of a question. It sends no incident data. */
export function checkTier(ports: LlmPorts, tenant: string, tier: LlmTier): Promise<LlmResult<unknown>> {
  const overrides: { [N in SettingName]?: (value: SettingValue<N>) => SettingValue<N> } = {
    prompts: (prompts) => ({ ...prompts, question: 'This is a connection test.' }),
    llm(llm) {
      const { model: _model, ...question } = llm.tasks.question;
      return { ...llm, tasks: { ...llm.tasks, question: { ...question, enabled: true, tier } } };
    },
  };
  const settings: Settings = {
    async read(_, name) {
      const setting = await ports.settings.read(tenant, name);
      return { ...setting, value: overrides[name]?.(setting.value) ?? setting.value };
    },
  };
  return callLlm(
    { ...ports, settings },
    {
      tenant,
      incident: connectionTestId,
      task: 'question',
      schema: z.object({ ready: z.boolean() }),
      input: 'Are you ready?',
    },
  );
}
