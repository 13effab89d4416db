import * as z from 'zod';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { SettingName, SettingValue } from '../../contracts/config/settings.ts';
import { connectionTestId, type LlmCall, type LlmFailure, type LlmTier } from '../../contracts/llm/call.ts';
import { addPeriod } from '../../text/text.ts';
import type { Settings } from '../platform/ports/configuration.ts';
import { callLlm, type LlmPorts, loadContext, makeCall, rejectReply } from './client.ts';
import { describeMissingPrice, loadPrices } from './prices.ts';
import { toJsonSchema } from './structured-output.ts';

/** The result of a test call to each model of a tier. */
export interface TierCheck {
  /** The models that answered. */
  models: string[];
  /** Set if none did. */
  failure?: LlmFailure;
  /** Sentences about models that failed while another answered, that are limited, or that could not be checked in full. */
  warnings: string[];
  /** Sentences about models that answered and have no price. */
  missingPrices: string[];
  calls: LlmCall[];
}

type ModelCheck = Omit<TierCheck, 'models' | 'missingPrices'>;

const Ready = z.object({ ready: z.boolean() });
const readyTool = { name: 'ready', description: 'Says whether you are ready.', schema: toJsonSchema(Ready) };

/** Has each model of a tier call a tool, and asks the provider whether it will withdraw it. It sends no incident data. */
export async function checkTier(ports: LlmPorts, tenant: string, tier: LlmTier): Promise<TierCheck> {
  const listed = ports.llm.models?.[tier] ?? [''];
  const checks = await Promise.all(
    listed.map(async (model) => {
      const settings = overrideSettings(ports.settings, tier, model);
      return { model, ...(await checkModel({ ...ports, settings }, tenant, model)) };
    }),
  );
  const calls = checks.flatMap((check) => check.calls);
  const models = checks.flatMap(({ model, failure }) => (failure ? [] : model));
  const failures = checks.flatMap(({ model, failure }) =>
    failure ? { ...failure, message: model ? `${model}: ${failure.message}` : failure.message } : [],
  );
  const [first] = failures;
  if (first !== undefined && models.length === 0) {
    const message = failures.map((failure) => failure.message).join('; ');
    const hint = [...new Set(failures.map((failure) => failure.hint))].join(' ');
    return { models, calls, warnings: [], missingPrices: [], failure: { reason: first.reason, message, hint } };
  }
  const unusable = failures.map(({ message, hint }) => `Mendgate cannot use ${addPeriod(message)} ${hint}`);
  const prices = await loadPrices(ports.llm, (await ports.settings.read(tenant, 'llm')).value, ports.clock.now());
  const missingPrices = models.flatMap((model) => describeMissingPrice(prices, model) ?? []);
  return { models, calls, missingPrices, warnings: [...unusable, ...checks.flatMap((check) => check.warnings)] };
}

async function checkModel(ports: LlmPorts, tenant: string, model: string): Promise<ModelCheck> {
  const check = await requestToolCall(ports, tenant, model);
  if (check.failure !== undefined) return check;
  const retirement = await ports.llm.readRetirement?.(model).then(
    (notice) => notice && `${notice} Replace it with an Active model.`,
    (error: unknown) => `The lifecycle of ${model} could not be read: ${addPeriod(toMendgateError(error).message)}`,
  );
  return { ...check, warnings: [...check.warnings, ...(retirement ? [retirement] : [])] };
}

/** Like an investigation, it asks for JSON if the model does not make native calls. */
async function requestToolCall(ports: LlmPorts, tenant: string, model: string): Promise<ModelCheck> {
  const request = { tenant, incident: connectionTestId, task: 'question' } as const;
  const context = await loadContext(ports, request);
  if (!context.ok) return { failure: context.failure, warnings: [], calls: [] };
  const messages = [{ role: 'user', text: `Call the tool ${readyTool.name}.` }] as const;
  const prompt = { system: context.value.system, messages, tools: [readyTool] };
  const { outcome, completion, call, settle } = await makeCall(ports, context.value, prompt, (reply) =>
    reply.calls?.some(({ name }) => name === readyTool.name)
      ? { ok: true, value: null }
      : rejectReply(context.value, reply, 'it calls no tool'),
  );
  await settle?.();
  const calls = call ? [call] : [];
  if (outcome.ok) return { warnings: [], calls };
  if (!completion?.ok && !completion?.rejectsTools) return { failure: outcome.failure, warnings: [], calls };

  const json = await callLlm(ports, { ...request, schema: Ready, input: 'Are you ready?' });
  calls.push(...json.calls);
  if (!json.ok) return { failure: json.failure, warnings: [], calls };
  return {
    calls,
    warnings: [`${model} made no tool call, so it will write its calls as JSON, which is less reliable.`],
  };
}

/** Makes a question go to one model, with a trivial prompt. */
function overrideSettings(settings: Settings, tier: LlmTier, model: string): Settings {
  const overrides: { [N in SettingName]?: (value: SettingValue<N>) => SettingValue<N> } = {
    prompts: (prompts) => ({ ...prompts, question: 'This is a connection test.' }),
    llm: (llm) => ({
      ...llm,
      tasks: { ...llm.tasks, question: { ...llm.tasks.question, enabled: true, tier, model } },
    }),
  };
  return {
    ...settings,
    async read(tenant, name) {
      const setting = await settings.read(tenant, name);
      return { ...setting, value: overrides[name]?.(setting.value) ?? setting.value };
    },
  };
}
