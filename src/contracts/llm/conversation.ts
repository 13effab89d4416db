import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { RecordedTask, ToolUse } from './call.ts';
import { AgentStatus, AgentStep, Observation } from './investigation.ts';

/** The time that an entry took to produce. Time between attempts does not count toward an agent's limit. */
const seconds = z.number();

/** The limit that made Mendgate ask for the answer. */
const AgentLimit = AgentStatus.exclude(['answered', 'unavailable', 'failed']);
export type AgentLimit = z.infer<typeof AgentLimit>;

/** The first `length` entries of a conversation, from which another one branches off. */
const ConversationParent = z.strictObject({ conversation: z.string(), length: z.int().min(1) });
export type ConversationParent = z.infer<typeof ConversationParent>;

/** One entry of an agent's conversation. Entries are only appended, and only a claim is ever replaced. */
export const ConversationEntry = z.discriminatedUnion('type', [
  /** An attempt is producing this entry. Another attempt may take over after `until`. */
  z.strictObject({ type: z.literal('claim'), until: Instant }),
  /** What the caller asks. `input` is a JSON object. */
  z.strictObject({
    type: z.literal('message'),
    seconds,
    id: z.string(),
    at: Instant,
    task: RecordedTask,
    input: z.string(),
    /** The evidence that is new. `unchanged` has the IDs of the rest, which came with earlier messages. */
    observations: z.array(Observation),
    unchanged: z.array(z.string()).optional(),
    /** A hash of what the model was allowed to see. */
    access: z.string().optional(),
    /** Set on the first entry of a branch. */
    parent: ConversationParent.optional(),
  }),
  z.strictObject({
    type: z.literal('reply'),
    seconds,
    model: z.string(),
    protocol: z.enum(['native', 'json']),
    text: z.string(),
    calls: z.array(ToolUse),
    truncated: z.boolean(),
    /** The reply in the provider's format, as JSON. It holds reasoning and signatures that must be sent back. */
    original: z.string().optional(),
    /** The reported size of the conversation up to and including this reply. */
    tokens: z.int().optional(),
  }),
  /** What Mendgate tells the model after a reply or a failed request. */
  z.strictObject({
    type: z.literal('results'),
    seconds,
    /** One for each call of the reply, in order. */
    observations: z.array(Observation),
    steps: z.array(AgentStep),
    /** Whether the reply had a valid call that was not a repetition. */
    isProgress: z.boolean(),
    /** An answer that matches its schema, as JSON, and what its check found. */
    answer: z.strictObject({ json: z.string(), problems: z.array(z.string()) }).optional(),
    /** Why the reply could not be used. */
    problem: z.string().optional(),
    limit: AgentLimit.optional(),
    /** The model's context could not hold the previous results, so they are no longer sent. */
    withdrawsResults: z.literal(true).optional(),
  }),
  /**
   * No model served a request, which is repeated after a delay. `seconds` includes the delay. `wasCharged` means that the
   * budget was charged for a request without an answer.
   */
  z.strictObject({ type: z.literal('wait'), seconds, delaySeconds: z.int(), wasCharged: z.literal(true).optional() }),
  /** The agent has finished with the latest message. */
  z.strictObject({ type: z.literal('end'), status: AgentStatus, failure: z.string().optional() }),
]);
export type ConversationEntry = z.infer<typeof ConversationEntry>;
