import * as z from 'zod';
import { LlmTask, LlmTier, PromptName } from '../llm/call.ts';
import { NamespaceName } from '../tenancy/project.ts';

const Limit = z.strictObject({
  /** The most US dollars. A call is made only if its worst case fits every limit. Days are in UTC. */
  usd: z.number().min(0).max(1_000_000),
  /** The most tokens. */
  tokens: z.int().min(0),
});

const Price = z.number().min(0).max(10_000);

const TaskSettings = z.strictObject({
  /** Whether a model is used for this task. */
  enabled: z.boolean(),
  /** Which of the deployment's two models is used. */
  tier: LlmTier,
  /** Replaces the tier's models for this task. It can list fallback models, with commas. */
  model: z.string().min(1).max(300).optional(),
  /** It is not sent to a model that accepts only its default temperature. */
  temperature: z.number().min(0).max(2).optional(),
  /** How much the model thinks before it replies. It is sent to every model that takes it. */
  effort: z.enum(['low', 'medium', 'high']).optional(),
  /** The maximum length of a reply. A hosted model gets up to 4,000, 8,000 or 16,000 more for thinking, by `effort`. */
  maxTokens: z.int().min(1).max(32_000),
  /** The time limit for one request. */
  timeoutSeconds: z.number().positive().max(300),
  /** The time limit for an answer, including retries and repair attempts. */
  deadlineSeconds: z.number().positive().max(900),
});

const toShape = <Name extends string, Schema>(names: readonly Name[], schema: Schema) =>
  Object.fromEntries(names.map((name) => [name, schema])) as Record<Name, Schema>;

/** Budgets, prices and per-task settings. The provider and its API key are part of the deployment. */
export const LlmSettings = z.strictObject({
  budget: z.strictObject({ perIncident: Limit, perDay: Limit }),
  /** Limits the questions that are about no incident. They also count toward `budget.perDay`. */
  questionBudget: z
    .strictObject({
      perQuestion: Limit,
      /** For the questions of one user, and of the user's tokens, in a day. */
      perUser: Limit,
      /** Once all calls of a day have used this share of `budget.perDay`, the rest is kept for incidents. */
      shareOfDay: z.number().min(0).max(0.9),
    })
    .default({ perQuestion: { usd: 0.5, tokens: 200_000 }, perUser: { usd: 2, tokens: 1_000_000 }, shareOfDay: 0.5 }),
  /** The settings of each use of a model. */
  tasks: z.strictObject(toShape(LlmTask.options, TaskSettings)),
  agent: z.strictObject({
    /**
     * `decide`: the model recommends the plan of every incident that needs approval. `advise`: it is asked only if the
     * rules have no plan, its finding ranks last, and its fix is planned only if a user asks.
     */
    role: z.enum(['decide', 'advise']),
    /** Requests to the model, including the one for the answer. Each can make several tool calls. */
    maxSteps: z.int().min(1).max(50),
    /** Includes waits while no model is available. The last third is reserved for the answer. */
    timeLimitSeconds: z.int().min(3).max(3600),
    /** Investigations that use the model at once. Others go on without it, and are reviewed later. */
    maxConcurrent: z.int().min(1).max(50).default(4),
  }),
  /** If false, no logs, termination messages or quotes from them are sent to a language or embedding model. */
  sendLogs: z.boolean().optional(),
  /** What an investigation may read for every project, besides the project's own namespaces. */
  projectsMayRead: z
    .strictObject({
      /** System namespaces, such as `kube-system`. One that a project lists in its scopes stays closed to the others. */
      namespaces: z.array(NamespaceName).max(50),
      /** Whether it may read the cluster-scoped custom resources that name no namespace outside its scope. */
      clusterResources: z.boolean(),
    })
    .optional(),
  /** How often a model may correct an invalid reply. */
  maxRepairs: z.int().min(0).max(3),
  retry: z.strictObject({
    /** The most requests for one reply after rate limits, timeouts, connection errors and 5xx responses. */
    attempts: z.int().min(1).max(10),
    /** The wait before the first retry. It doubles each time, up to a minute. */
    initialDelaySeconds: z.number().min(0).max(60),
  }),
  /**
   * Your own prices, in US dollars per million tokens, which replace the list prices. The longest key that occurs in the
   * model ID applies, but the name of a listed model covers only that model.
   */
  prices: z.record(
    z.string().min(1).max(300),
    z.strictObject({
      /** The price of input tokens. */
      input: Price,
      /** The price of output tokens. */
      output: Price,
      /** The price of reading from the prompt cache. The default has the discount of the list price, if there is one. */
      cacheRead: Price.optional(),
      /** The price of writing to the prompt cache, with a default of the same kind. */
      cacheWrite: Price.optional(),
    }),
  ),
});
export type LlmSettings = z.infer<typeof LlmSettings>;

/** Accepts only variables and balanced sections. Contracts cannot depend on the Mustache library. */
function findTemplateError(text: string): string | undefined {
  const openSections: string[] = [];
  for (const part of text.split('{{').slice(1)) {
    const [, type, name] = /^([#^/]?) *([\w.]+) *\}\}/.exec(part) ?? [];
    if (name === undefined) return `expected a variable or section at "{{${part.slice(0, 30)}"`;
    if (type === '#' || type === '^') openSections.push(name);
    if (type === '/' && openSections.pop() !== name) return `{{/${name}}} has no matching opening tag`;
  }
  return openSections.length === 0 ? undefined : `the section ${openSections.at(-1)} is not closed`;
}

/** The most characters of a prompt. */
export const maxPromptLength = 20_000;
/** Stands for the default of a prompt, so that a team can add to it and still get the default of a later release. */
export const defaultPromptTag = '{{default}}';

/** Puts the default of a prompt in place of its tag. */
export const insertDefaultPrompt = (prompt: string, fallback = ''): string =>
  prompt.replace(defaultPromptTag, () => fallback.trim()).trim();

const Template = z
  .string()
  .min(1)
  .max(maxPromptLength)
  .superRefine((text, context) => {
    const error = findTemplateError(text);
    if (error !== undefined) context.addIssue({ code: 'custom', message: `invalid Mustache template: ${error}` });
  });

/** The system prompt of each task, as a Mustache template. The defaults are the files `prompts/<task>.md`, and `{{default}}` inserts one. */
export const Prompts = z.strictObject(toShape(PromptName.options, Template));
