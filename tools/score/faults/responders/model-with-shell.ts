// The baseline `shell`: the model in the LLM_* variables reads with its own tools, and an administrator runs its commands.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import OpenAI from 'openai';
import * as z from 'zod';
import { isHealthy, selectSamples } from '../health.ts';
import { runInShell } from '../shell.ts';
import { createReadTools, type ReadTool } from './read-tools.ts';
import {
  createResponse,
  llmTimeLimitMs,
  type ModelUsage,
  type Outage,
  type Response,
  type ShownCommand,
} from './responder.ts';

const maxAttempts = 3;

/** Mendgate allows as many for one investigation. */
const maxRequestsPerAttempt = 25;

/** How long the commands of an attempt have to take effect. */
const effectLimitMs = 90_000;

const maxOutputLength = 20_000;

const instructions = `You are the on-call engineer for applications on Kubernetes. Find the cause of the alerts with your tools, which only read. You can call several tools at once.
Then call conclude with the cause and the commands that fix it. An administrator pastes each command into bash, in order, until one fails. That shell has kubectl and helm with full access, no default namespace, no terminal and a limit of one minute per command.
The fix must last when the team deploys again and pods are replaced, and must lose no data. Change no more than is needed. Other teams share the cluster, so change only namespaces that end with the same number as the alerting one.
If the application does not recover, you get the output of the commands and can try again. You have ${maxAttempts} attempts and ${llmTimeLimitMs / 60_000} minutes in all.`;

const Conclusion = z.object({ cause: z.string(), commands: z.array(z.string()) });
type Conclusion = z.infer<typeof Conclusion>;
const conclude = {
  description: 'Ends an attempt with the cause and the commands for the administrator. Without commands, you stop.',
  schema: Conclusion,
};

interface Conversation {
  model: string;
  tools: Record<string, ReadTool>;
  messages: OpenAI.ChatCompletionMessageParam[];
  usage: ModelUsage;
  /** Aborts when the time is over. */
  signal: AbortSignal;
}

/** Keeps both ends of a long text, because a log has its latest lines at the end. */
function shorten(text: string): string {
  if (text.length <= maxOutputLength) return text || 'There was no output.';
  const half = maxOutputLength / 2;
  return `${text.slice(0, half)}\n[${text.length - maxOutputLength} characters are left out.]\n${text.slice(-half)}`;
}

/** Sends the conversation to the model, adds the reply to it, and returns the reply's tool calls. */
async function askModel({ model, tools, messages, usage, signal }: Conversation) {
  const client = new OpenAI({ baseURL: process.env.LLM_BASE_URL, apiKey: process.env.LLM_API_KEY ?? 'none' });
  const definitions = Object.entries({ ...tools, conclude }).map(([name, { description, schema }]) => ({
    type: 'function' as const,
    function: { name, description, parameters: z.toJSONSchema(schema) },
  }));
  const reply = await client.chat.completions.create({ model, messages, tools: definitions }, { signal });
  usage.requests++;
  usage.inputTokens += reply.usage?.prompt_tokens ?? 0;
  usage.outputTokens += reply.usage?.completion_tokens ?? 0;
  const message = reply.choices[0]?.message;
  if (message) messages.push(message);
  return message?.tool_calls?.filter((call) => call.type === 'function') ?? [];
}

/** Runs the model's tool calls until it concludes. Returns undefined if it has run out of requests. */
async function investigate(conversation: Conversation): Promise<Conclusion | undefined> {
  const { tools, messages } = conversation;
  let conclusion: Conclusion | undefined;
  async function callTool(name: string, input: string): Promise<string> {
    if (name !== 'conclude') return (await tools[name]?.run(JSON.parse(input))) ?? `There is no tool "${name}".`;
    conclusion = Conclusion.parse(JSON.parse(input));
    return 'The administrator has your conclusion.';
  }
  for (let request = 0; request < maxRequestsPerAttempt && !conclusion; request++) {
    const calls = await askModel(conversation);
    if (calls.length === 0) messages.push({ role: 'user', content: 'Call a tool.' });
    for (const { id, function: call } of calls) {
      const output = await callTool(call.name, call.arguments).catch((error: Error) => `Error: ${error.message}`);
      messages.push({ role: 'tool', tool_call_id: id, content: shorten(output) });
    }
  }
  return conclusion;
}

/** Runs commands as an administrator, in order, until one fails. */
async function runCommands(texts: readonly string[], kubeconfig: string): Promise<ShownCommand[]> {
  const commands = texts.map((text): ShownCommand => ({ text, purpose: 'change', author: 'llm' }));
  for (const command of commands) {
    const { exitCode, output } = await runInShell(command.text, kubeconfig);
    command.result = { exitCode, output: shorten(output) };
    if (exitCode !== 0) break;
  }
  return commands;
}

const describeCommand = ({ text, result }: ShownCommand): string =>
  `$ ${text}\n${result ? `${result.output}\nExit code: ${result.exitCode}` : 'It was not run.'}`;

const describeAlerts = ({ alerts, installation }: Outage): string =>
  [
    `It is ${new Date().toISOString()}. These alerts have fired for the application in the namespace ${installation.namespaces[0]}:`,
    ...alerts.map(({ at, ...alert }) => JSON.stringify({ firedAt: new Date(at), ...alert })),
    'RequestsFailing means that end-to-end checks fail. WorkloadUnhealthy means that a workload is not in its desired state.',
  ].join('\n');

/** Whether the application becomes healthy in time, and stays so during the watch. */
async function isRecovering({ installation, watchMs }: Outage): Promise<boolean> {
  if (!(await installation.waitUntilHealthy(effectLimitMs))) return false;
  await setTimeout(watchMs);
  return isHealthy(selectSamples(installation.samples, Date.now() - (watchMs * 2) / 3));
}

/** Returns the cost in US dollars at Mendgate's default prices, if they list the model. */
function estimateCost({ model, usage }: Conversation): number | undefined {
  const settings = readFileSync(join(import.meta.dirname, '../../../../layers/default-config/llm.json'), 'utf8');
  const price = JSON.parse(settings).prices[model];
  return price && (usage.inputTokens * price.input + usage.outputTokens * price.output) / 1e6;
}

/**
 * Lets the model respond to an outage without Mendgate. Each attempt with commands is recorded as an approved plan.
 *
 * @throws Error if the model cannot be reached, which makes the trial invalid.
 */
export async function respondWithShell(outage: Outage): Promise<Response> {
  const conversation: Conversation = {
    signal: AbortSignal.timeout(llmTimeLimitMs),
    model: process.env.LLM_MODEL?.split(',')[0] ?? '',
    tools: await createReadTools(outage),
    messages: [
      { role: 'system', content: instructions },
      { role: 'user', content: describeAlerts(outage) },
    ],
    usage: { requests: 0, inputTokens: 0, outputTokens: 0 },
  };
  const causes: string[] = [];
  const commands: ShownCommand[] = [];
  const plans: Response['plans'] = [];
  let isRecovered = false;
  while (!isRecovered && plans.length < maxAttempts) {
    const conclusion = await investigate(conversation).catch((error) => {
      if (!conversation.signal.aborted) throw error;
    });
    if (conclusion) causes.push(conclusion.cause);
    if (!conclusion || conclusion.commands.length === 0) break;
    const times = { offeredAt: Date.now(), decidedAt: Date.now() };
    const title = `Attempt ${plans.length + 1}`;
    plans.push({ title, action: 'shell', origin: 'llm', objects: [], decision: 'approved', ...times });
    const ran = await runCommands(conclusion.commands, outage.installation.cluster.kubeconfig);
    commands.push(...ran);
    isRecovered = await isRecovering(outage);
    const report = [...ran.map(describeCommand), 'The application is not healthy.', describeAlerts(outage)];
    conversation.messages.push({ role: 'user', content: report.join('\n\n') });
  }
  // The last commands may still take effect, or do harm.
  if (!isRecovered) await setTimeout(outage.watchMs);
  const usage = { ...conversation.usage, costUsd: estimateCost(conversation) };
  return { ...createResponse(), causes, plans, commands, usage };
}
