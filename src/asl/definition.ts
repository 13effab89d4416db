// The part of the States Language that the interpreter supports. Any other field is rejected, so that none is ignored
// locally while it has an effect on AWS. The defaults and limits are those of the AWS Step Functions Developer Guide.
import * as z from 'zod';
import { isObject, type Json } from './json.ts';
import { parseReferencePath } from './reference-path.ts';

const invoke = 'arn:aws:states:::lambda:invoke';
/** The resource of a task that waits for a callback. */
export const invokeWithToken = `${invoke}.waitForTaskToken`;

const maxSeconds = 99_999_999;
/** The time limit of a task. */
export const TimeoutSeconds = z.int().min(1).max(maxSeconds);
/** The length of a wait. */
export const WaitSeconds = z.int().min(0).max(maxSeconds);
/** The end of a wait. */
export const Timestamp = z.iso.datetime({ offset: true });

const Path = z.string().transform((text, context) => {
  const path = parseReferencePath(text);
  if (path !== undefined) return path;
  context.addIssue("must be a reference path, such as $, $.name, $['a name'] or $.list[0]");
  return z.NEVER;
});
/** Null discards the result. */
const ResultPath = Path.refine((path) => !path.context, 'cannot write to the context object').nullish();

/** Lists the values of a payload template's fields that end in `.$`. */
function listTemplatePaths(template: Json): Json[] {
  if (Array.isArray(template)) return template.flatMap((item) => listTemplatePaths(item));
  if (!isObject(template)) return [];
  return Object.entries(template).flatMap(([key, value]) => (key.endsWith('.$') ? [value] : listTemplatePaths(value)));
}

const isPath = (value: Json): boolean => Path.safeParse(value).success;
const Template = z
  .custom<Json>()
  .refine(
    (template) => listTemplatePaths(template).every(isPath),
    'a field that ends in .$ must have a reference path. Intrinsic functions are not supported',
  );
const InvokeParameters = z.strictObject({
  FunctionName: z.string(),
  Payload: Template.optional(),
  'Payload.$': z.string().refine(isPath, 'must be a reference path').optional(),
});

const Comment = z.string().optional();
const ErrorEquals = z.array(z.string().min(1)).min(1);

const Retrier = z.strictObject({
  Comment,
  ErrorEquals,
  IntervalSeconds: TimeoutSeconds.default(1),
  MaxAttempts: z.int().min(0).max(99_999_999).default(3),
  BackoffRate: z.number().min(1).default(2),
  MaxDelaySeconds: z.int().min(1).max(31_622_399).default(maxSeconds),
  JitterStrategy: z.enum(['FULL', 'NONE']).default('NONE'),
});
/** One entry of a `Retry` field, with its defaults. */
export type Retrier = z.infer<typeof Retrier>;

const Catcher = z.strictObject({ Comment, ErrorEquals, Next: z.string(), ResultPath });
/** One entry of a `Catch` field. */
export type Catcher = z.infer<typeof Catcher>;

const isWildcardLast = (handlers: readonly { ErrorEquals: string[] }[]): boolean =>
  !handlers
    .flatMap((handler) => handler.ErrorEquals)
    .slice(0, -1)
    .includes('States.ALL');
const wildcardRule = 'States.ALL must come last';

const comparisons = [
  z.strictObject({ Comment, Variable: Path, StringEquals: z.string() }),
  z.strictObject({ Comment, Variable: Path, IsNull: z.boolean() }),
  z.strictObject({ Comment, Variable: Path, IsPresent: z.boolean() }),
] as const;
const Comparison = z.union(comparisons);
/** One test of a value in a Choice state. */
export type Comparison = z.infer<typeof Comparison>;

const next = { Next: z.string() };
const ChoiceRule = z.union(
  [
    z.strictObject({ Comment, And: z.array(Comparison).min(1), ...next }),
    ...comparisons.map((comparison) => comparison.extend(next) as z.ZodType<Comparison & { Next: string }>),
  ],
  'must have Next, and either And or a Variable with StringEquals, IsNull or IsPresent',
);

/** A null path selects an empty object. */
const paths = { Comment, InputPath: Path.nullish(), OutputPath: Path.nullish() };
const transition = { Next: z.string().optional(), End: z.literal(true).optional() };

const hasOneOf = (...fields: unknown[]): boolean => fields.filter((field) => field !== undefined).length === 1;

const TaskState = z
  .strictObject({
    Type: z.literal('Task'),
    ...paths,
    ...transition,
    Resource: z.enum([invoke, invokeWithToken]),
    Parameters: InvokeParameters,
    ResultSelector: Template.optional(),
    ResultPath,
    TimeoutSeconds: TimeoutSeconds.optional(),
    TimeoutSecondsPath: Path.optional(),
    Retry: z.array(Retrier).refine(isWildcardLast, wildcardRule).default([]),
    Catch: z.array(Catcher).refine(isWildcardLast, wildcardRule).default([]),
  })
  .refine(
    (task) =>
      task.Resource !== invokeWithToken ||
      (hasOneOf(task.TimeoutSeconds, task.TimeoutSecondsPath) &&
        listTemplatePaths(task.Parameters as Json).includes('$$.Task.Token')),
    'a task that waits for a token needs one time limit, and $$.Task.Token in its payload',
  );

const WaitState = z
  .strictObject({
    Type: z.literal('Wait'),
    ...paths,
    ...transition,
    Seconds: WaitSeconds.optional(),
    SecondsPath: Path.optional(),
    Timestamp: Timestamp.optional(),
    TimestampPath: Path.optional(),
  })
  .refine(
    (wait) => hasOneOf(wait.Seconds, wait.SecondsPath, wait.Timestamp, wait.TimestampPath),
    'must have one of Seconds, SecondsPath, Timestamp and TimestampPath',
  );

const StateDefinition = z
  .discriminatedUnion('Type', [
    TaskState,
    WaitState,
    z.strictObject({
      Type: z.literal('Choice'),
      ...paths,
      Choices: z.array(ChoiceRule).min(1),
      Default: z.string().optional(),
    }),
    z.strictObject({
      Type: z.literal('Pass'),
      ...paths,
      ...transition,
      Parameters: Template.optional(),
      Result: z.custom<Json>().optional(),
      ResultPath,
    }),
    z.strictObject({ Type: z.literal('Succeed'), ...paths }),
    z.strictObject({ Type: z.literal('Fail'), Comment, Error: z.string().default(''), Cause: z.string().default('') }),
  ])
  .refine(
    (state) =>
      state.Type === 'Choice' || state.Type === 'Succeed' || state.Type === 'Fail' || hasOneOf(state.Next, state.End),
    'must have either Next or End',
  );
/** A state of one of the given types. */
export type StateDefinition<Type = string> = Extract<z.infer<typeof StateDefinition>, { Type: Type }>;

/** Lists the states that can follow a state. */
function listTargets(state: StateDefinition): string[] {
  if (state.Type === 'Succeed' || state.Type === 'Fail') return [];
  const branches = state.Type === 'Choice' ? state.Choices : state.Type === 'Task' ? state.Catch : [];
  const otherwise = state.Type === 'Choice' ? state.Default : state.Next;
  return [...branches.map(({ Next }) => Next), ...(otherwise === undefined ? [] : [otherwise])];
}

/** A state machine whose states all exist and can be reached. */
export const MachineDefinition = z
  .strictObject({ Comment, StartAt: z.string(), States: z.record(z.string().min(1).max(80), StateDefinition) })
  .superRefine(({ StartAt, States }, context) => {
    const reject = (name: string, message: string) =>
      context.addIssue({ code: 'custom', path: ['States', name], message });
    const states = new Map(Object.entries(States));
    const reached = new Set([StartAt]);
    for (const name of reached) {
      const state = states.get(name);
      if (state === undefined) reject(name, 'is the target of a transition, but does not exist');
      else for (const target of listTargets(state)) reached.add(target);
    }
    for (const name of states.keys()) if (!reached.has(name)) reject(name, 'cannot be reached from StartAt');
  });
