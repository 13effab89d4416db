// The users, webhooks and channels that a deployment declares. Its secrets are references to environment variables.

import * as z from 'zod';
import { readTextFile } from '../../../adapters/shared/limited-file.ts';
import { AlertSource } from '../../../contracts/alerts/alert.ts';
import { Webhook } from '../../../contracts/alerts/webhook.ts';
import { UserId } from '../../../contracts/api/users.ts';
import { UpdateWebhookRequest } from '../../../contracts/api/webhooks.ts';
import { Role } from '../../../contracts/auth/user.ts';
import { ChannelSpec } from '../../../contracts/channels/channel.ts';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { Name } from '../../../contracts/connectors/credential.ts';
import { parseYaml } from '../../../shared/common/parse-yaml.ts';
import { ownerUserId } from '../bootstrap.ts';
import { locateDocs } from '../docs.ts';

/** An object whose error for an unknown key lists the known ones. */
const keysOf = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `unknown key ${issue.keys.join(', ')}. Use ${Object.keys(shape).join(', ')}`
        : undefined,
  });

/** Entries by name. The error for an invalid name says what a valid one is. */
const entriesOf = <Entry extends z.ZodType>(name: z.ZodString, entry: Entry) =>
  z
    .record(name, entry, { error: (issue) => (issue.code === 'invalid_key' ? issue.issues[0]?.message : undefined) })
    .default({});

/** The name of an environment variable. Parsing replaces it with the variable's value, which no error quotes. */
const secretIn = (env: NodeJS.ProcessEnv, format: RegExp, expected: string) =>
  z
    .string('is required. Name the environment variable that has the secret')
    .regex(/^[A-Z_][A-Z0-9_]*$/, 'must be the name of an environment variable, and not the secret itself')
    .transform((name, context) => {
      const value = env[name]?.trim() ?? '';
      if (value === '')
        context.addIssue(`${name} is not set. Add it to the server's environment or the chart's Secret`);
      else if (!format.test(value)) context.addIssue(`the value of ${name} must be ${expected}`);
      return value;
    });

const [Slack, Teams, PagerDuty, OutgoingWebhook] = ChannelSpec.options;
const WebhookId = Webhook.shape.id.refine(
  (id) => !AlertSource.safeParse(id).success,
  'is the name of a built-in webhook. Choose another one, such as alerts',
);

function createSchema(env: NodeJS.ProcessEnv) {
  const longSecret = secretIn(env, /^[!-~]{16,512}$/, '16 to 512 characters, as from `openssl rand -hex 24`');
  const tokenEnv = secretIn(env, /^\S{1,16384}$/, 'a single word');
  const user = keysOf({ role: Role, email: z.email('must be an email address').max(254).optional() });
  const webhook = keysOf({
    source: AlertSource,
    cluster: UpdateWebhookRequest.shape.cluster,
    secretEnv: longSecret,
  });
  const channel = z.discriminatedUnion('type', [
    keysOf({
      ...Slack.omit({ credential: true }).shape,
      botTokenEnv: secretIn(env, /^xoxb-[\w.-]+$/, 'a bot token, which starts with xoxb-'),
      appTokenEnv: secretIn(env, /^xapp-[\w.-]+$/, 'an app-level token, which starts with xapp-'),
    }),
    keysOf({ ...Teams.omit({ credential: true }).shape, tokenEnv }),
    keysOf({ ...PagerDuty.omit({ credential: true }).shape, tokenEnv }),
    keysOf({ ...OutgoingWebhook.omit({ credential: true }).shape, tokenEnv }),
  ]);
  return keysOf({
    users: entriesOf(UserId, user).refine((users) => (users[ownerUserId]?.role ?? 'owner') === 'owner', {
      path: [ownerUserId, 'role'],
      error: 'must be owner, because this is the built-in owner',
    }),
    webhooks: entriesOf(WebhookId, webhook),
    // The name of its credential has a prefix, and the same limit.
    channels: entriesOf(Name.max(55), channel),
  });
}

/** A provisioning file, in which each `…Env` field has the secret instead of the variable's name. */
export type Provisioning = z.infer<ReturnType<typeof createSchema>>;

/**
 * Reads a provisioning file and the secrets that it names.
 *
 * @throws MendgateError `InvalidInput`, naming each invalid key and its remedy.
 */
export function readProvisioningFile(file: string, env: NodeJS.ProcessEnv): Provisioning {
  try {
    return createSchema(env).parse(parseYaml(readTextFile(file)) ?? {});
  } catch (error) {
    const reason = error instanceof z.ZodError ? formatIssues(error) : (error as Error).message;
    const guide = locateDocs('docs/guides/self-host.md#declare-users-webhooks-and-channels');
    throw new MendgateError('InvalidInput', `${file}: ${reason}`, `See ${guide} for the format.`);
  }
}
