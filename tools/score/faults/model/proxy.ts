// Every request of a responder to the model passes this proxy, which measures it and attributes it to its trial.
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import * as z from 'zod';
import { CacheUse, type Prompt, parsePrompt, parseReply } from './formats.ts';
import { PromptCache } from './prompt-cache.ts';

/** In the path of the base URL, this word is replaced by the name of the trial and an ID of the conversation. */
const conversationPlaceholder = 'CONVERSATION';

/** One request to the model. Times are milliseconds since the epoch. */
export const ModelRequest = z.strictObject({
  model: z.string(),
  offersTools: z.boolean(),
  startedAt: z.number(),
  /** Absent if it was still open when the trial ended. */
  endedAt: z.number().optional(),
  /** Absent if it failed. */
  reply: z
    .strictObject({
      inputTokens: z.int(),
      outputTokens: z.int(),
      calls: z.array(z.string()),
      /** As the provider reported it, or else derived from all earlier requests of the run. */
      cache: CacheUse,
      /** Derived from the earlier requests of this trial alone, as if no other incident had been recent. */
      coldCache: CacheUse,
    })
    .optional(),
});
export type ModelRequest = z.infer<typeof ModelRequest>;

/** The way to the model from inside the node. It listens until this process ends. */
export interface ModelProxy {
  /** The loopback address that stands for the model's base URL. */
  url: string;
  /** Attributes the requests about these namespaces to a trial. Returns them as a list that grows. */
  addTrial(name: string, namespaces: readonly string[]): readonly ModelRequest[];
}

interface MeasuredTrial {
  name: string;
  namespaces: readonly string[];
  requests: ModelRequest[];
  cache: PromptCache;
}

/** A request can also name other trials, as earlier incidents or as neighbors. Its own alert comes before those. */
function findTrial(trials: readonly MeasuredTrial[], { messages }: Prompt): MeasuredTrial | undefined {
  const text = messages.join('\n');
  const mentions = trials.flatMap((trial) => trial.namespaces.map((name) => ({ trial, at: text.indexOf(name) })));
  return mentions.filter(({ at }) => at >= 0).sort((a, b) => a.at - b.at)[0]?.trial;
}

/** All requests of a conversation start with the same instructions and message. */
const getConversationId = ({ instructions, messages }: Prompt): string =>
  hash('sha256', instructions + messages[0]).slice(0, 8);

/** Passes the reply on as it arrives, and returns its text. */
async function forward(socketPath: string, incoming: IncomingMessage, body: Buffer, response: ServerResponse) {
  const headers = { ...incoming.headers, 'accept-encoding': 'identity' };
  const outgoing = request({ socketPath, method: incoming.method, path: incoming.url, headers });
  response.on('close', () => outgoing.destroy());
  outgoing.on('error', () => response.destroy());
  const [reply] = (await once(outgoing.end(body), 'response')) as [IncomingMessage];
  response.writeHead(reply.statusCode ?? 502, reply.headers);
  const chunks: Buffer[] = [];
  for await (const chunk of reply) {
    chunks.push(chunk);
    response.write(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/**
 * Starts the proxy inside the node.
 *
 * @param socketPath - Where `serveModel` listens.
 * @param warn - Is called for a request that belongs to no trial, once the first trial has begun.
 */
export async function startModelProxy(
  socketPath: string,
  baseUrl: string,
  warn: (message: string) => void,
): Promise<ModelProxy> {
  const trials: MeasuredTrial[] = [];
  const sharedCache = new PromptCache();

  /** Records the start of a request, and returns a function that records its end. */
  function measure(trial: MeasuredTrial, prompt: Prompt): (replyText: string) => void {
    const record: ModelRequest = { model: prompt.model, offersTools: prompt.offersTools, startedAt: Date.now() };
    trial.requests.push(record);
    const divideShared = sharedCache.use(prompt, record.startedAt);
    const divideCold = trial.cache.use(prompt, record.startedAt);
    return (replyText) => {
      record.endedAt = Date.now();
      const reply = parseReply(replyText);
      if (reply === undefined) return;
      const { inputTokens, cache = divideShared(inputTokens) } = reply;
      record.reply = { ...reply, cache, coldCache: divideCold(inputTokens) };
    };
  }

  async function handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(incoming);
    const prompt = parsePrompt(body.toString());
    const trial = prompt && findTrial(trials, prompt);
    const conversation = `${trial?.name ?? 'other'}-${prompt ? getConversationId(prompt) : 'unknown'}`;
    if (!trial && trials.length > 0)
      warn(`The request ${conversation} to the model names no trial, and is not counted.`);
    incoming.url = incoming.url?.replace(conversationPlaceholder, conversation);
    const finish = prompt && trial && measure(trial, prompt);
    const replyText = await forward(socketPath, incoming, body, response).catch(() => void response.destroy());
    finish?.(replyText ?? '');
    response.end();
  }
  const server = createServer((incoming, response) => handle(incoming, response).catch(() => response.destroy()));
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${new URL(baseUrl).pathname}`,
    addTrial(name, namespaces) {
      const trial: MeasuredTrial = { name, namespaces, requests: [], cache: new PromptCache() };
      trials.push(trial);
      return trial.requests;
    },
  };
}
