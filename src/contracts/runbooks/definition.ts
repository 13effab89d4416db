import * as z from 'zod';
import { Json } from '../common/json.ts';
import { HttpMethod } from '../connectors/request.ts';

/** The longest runbook source, in characters. A plan and its runbook must fit in one stored item. */
export const maxRunbookLength = 32_768;

/** Identifies a runbook in URLs, commands and policies. */
export const RunbookName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'use up to 63 lowercase letters, digits and hyphens');

/** One version of a runbook. */
export const RunbookRef = z.strictObject({ name: z.string(), version: z.int() });

const Identifier = z
  .string()
  .regex(/^[A-Za-z]\w{0,62}$/, 'use letters, digits and underscores, starting with a letter');
const Line = z.string().min(1).max(200);
const Text = z.string().min(1).max(4000);
const Scalar = z.union([z.string().max(1000), z.number(), z.boolean()]);

/** Selects the incidents that a runbook is proposed for. Every field that is set must match one firing alert. */
export const RunbookMatch = z
  .strictObject({
    alerts: z.array(Line).min(1).max(50).optional().describe('Alert names or titles, in any case. * is any text.'),
    labels: z.record(Line, Line).optional().describe('Required alert labels. * is any text.'),
    causes: z.array(Line).min(1).max(50).optional().describe('IDs of diagnosed causes.'),
    if: Text.optional().describe('A CEL condition on alert, resource and causes.'),
  })
  .refine(
    ({ labels = {}, ...others }) => Object.keys({ ...labels, ...others }).length > 0,
    'set alerts, labels, causes or if; or remove match to run the runbook only by hand',
  );
export type RunbookMatch = z.infer<typeof RunbookMatch>;

/** A typed input. Its value comes from the user, `from` or `default`, in that order. Otherwise an approver is asked. */
export const RunbookParameter = z.strictObject({
  type: z.enum(['string', 'integer', 'number', 'boolean']).default('string'),
  description: Line.optional(),
  from: Text.optional().describe('A CEL expression that reads the value from alert or resource.'),
  default: Scalar.optional(),
  enum: z.array(Scalar).min(1).max(100).optional(),
  pattern: Line.optional().describe('An RE2 regular expression that the whole value must match.'),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
});
export type RunbookParameter = z.infer<typeof RunbookParameter>;

const commandFields = {
  connection: Line.optional().describe('The name of a connection. Defaults to that of the runbook.'),
  run: Text.optional().describe('A shell command, run over SSH or with SSM Run Command.'),
  instance: Line.optional().describe('The instance ID for a shell command on an aws connection.'),
  sql: Text.optional().describe('One SQL statement. Values are bound as parameters.'),
  http: z
    .strictObject({
      method: HttpMethod.default('GET'),
      url: Text.describe('A path below the URL of the connection, or an absolute URL that it allows.'),
      headers: z.record(Line, Text).optional(),
      json: Json.optional().describe('The request body.'),
    })
    .optional()
    .describe('A request on an http, azure or gcp connection.'),
  aws: z
    .strictObject({
      service: z.string().regex(/^[a-z][a-z0-9-]{1,40}$/, 'name the service as the AWS CLI does, such as rds'),
      operation: z.string().regex(/^[A-Z][A-Za-z0-9]{1,80}$/, 'name the API operation, such as DescribeDBInstances'),
      input: z.record(z.string(), Json).optional(),
    })
    .optional()
    .describe('An AWS API call.'),
  timeoutSeconds: z.int().min(1).max(3600).optional().describe('Default 30. At most 90, except on aws connections.'),
  expect: Text.optional().describe('A CEL condition on result. The step fails unless it is true.'),
  successCodes: z.array(z.int()).min(1).max(20).optional().describe('Exit codes or HTTP statuses. Default: 0 or 2xx.'),
  sources: z.array(Line).max(10).optional().describe('Citations that this is based on.'),
};

/** The keys that say what a command does. Exactly one is set. */
export const commandKeys = ['run', 'sql', 'http', 'aws'] as const;

const requireOneOf = (names: readonly string[]) =>
  z.refine<Record<string, unknown>>(
    (value) => names.filter((name) => value[name] !== undefined).length === 1,
    `set exactly one of ${names.join(', ')}`,
  );

/** One request on a connection. */
export const RunbookCommand = z.strictObject(commandFields).check(requireOneOf(commandKeys));
export type RunbookCommand = z.infer<typeof RunbookCommand>;

/** A read-only command that must succeed. */
export const RunbookCheck = z.strictObject({ name: Line, ...commandFields }).check(requireOneOf(commandKeys));

/** A command, a catalog action or an instruction for a human. */
export const RunbookStep = z
  .strictObject({
    id: Identifier.optional().describe('Lets later steps read steps.ID.outputs.'),
    name: Line,
    if: Text.optional().describe('A CEL condition. The step is skipped if it is false.'),
    checkpoint: z.union([z.boolean(), Text]).optional().describe('Waits for approval of the resolved command.'),
    ...commandFields,
    manual: Text.optional().describe('An instruction for a human, who confirms that it is done.'),
    uses: Line.optional().describe('The ID of a catalog action.'),
    with: z.record(z.string(), Json).optional().describe('The parameters of the action.'),
    target: z
      .strictObject({ kind: Line, namespace: Line.optional(), name: Line, container: Line.optional() })
      .optional()
      .describe('What the action changes. Defaults to resource.'),
    outputs: z.record(Identifier, Text).optional().describe('CEL expressions on result, by name.'),
    waitSeconds: z.int().min(1).max(86_400).optional().describe('Repeats a read-only command until it succeeds.'),
    idempotent: z
      .boolean()
      .optional()
      .describe('Whether a change and its rollback may be repeated after a crash. Default: false.'),
    rollback: RunbookCommand.optional().describe('Undoes the step.'),
    temporary: Line.optional().describe('Says when to take the change back. Mendgate lists it until then.'),
  })
  .check(requireOneOf([...commandKeys, 'uses', 'manual']));
export type RunbookStep = z.infer<typeof RunbookStep>;

/** A command that runs once after the incident has ended, such as one that closes a ticket. */
const FinalCommand = z
  .strictObject(RunbookStep.shape)
  .pick({ id: true, name: true, if: true, outputs: true })
  .extend(commandFields)
  .check(requireOneOf(commandKeys));

const LeftOutCommand = z.strictObject({
  text: Text,
  heading: Line,
  reason: Line,
  sources: commandFields.sources,
  before: Identifier.optional().describe('The ID of the step in front of which it is added. Default: at the end.'),
});

/** The YAML format of a runbook. Commands and messages may contain `${{ CEL expression }}`. */
export const RunbookDefinition = z.strictObject({
  name: RunbookName,
  title: Line,
  description: Text.optional(),
  risk: z.enum(['low', 'medium', 'high', 'critical']).default('medium'),
  match: RunbookMatch.optional(),
  parameters: z.record(Identifier, RunbookParameter).default({}),
  connection: Line.optional().describe('The connection of commands that name none.'),
  prerequisites: z.array(RunbookCheck).max(10).default([]).describe('Checked before the first step.'),
  steps: z.array(RunbookStep).min(1).max(40),
  verification: z.array(RunbookCheck).max(5).default([]).describe('Repeated after the last step to confirm recovery.'),
  onRecovery: z
    .array(FinalCommand)
    .max(5)
    .optional()
    .describe('Run once after the incident has recovered or looks healthy.'),
  onEscalation: z
    .array(FinalCommand)
    .max(5)
    .optional()
    .describe('Run once if this started and the incident is escalated.'),
  leftOut: z
    .array(LeftOutCommand)
    .max(100)
    .optional()
    .describe('The other commands in the source of a draft, for the reviewer to select. None of them runs.'),
});
export type RunbookDefinition = z.infer<typeof RunbookDefinition>;

/** Lists the steps, then those after a recovery, then those after an escalation. A reviewer confirms them by these positions. */
export const listRunbookSteps = ({ steps, onRecovery = [], onEscalation = [] }: RunbookDefinition): RunbookStep[] => [
  ...steps,
  ...onRecovery,
  ...onEscalation,
];

/** Builds the JSON Schema that editors use for completion and checking. */
export const buildRunbookJsonSchema = (): object => ({
  title: 'Mendgate runbook',
  ...z.toJSONSchema(RunbookDefinition, { io: 'input', target: 'draft-7', reused: 'ref', unrepresentable: 'any' }),
});

/** A finding about a runbook's source. An `error` prevents activation; `review` marks a command that is not read-only. */
export const RunbookProblem = z.strictObject({
  severity: z.enum(['error', 'review']),
  /** From 1. */
  line: z.int(),
  column: z.int(),
  /** The field, such as `steps.0.run`. */
  path: z.string(),
  message: z.string(),
});
export type RunbookProblem = z.infer<typeof RunbookProblem>;
