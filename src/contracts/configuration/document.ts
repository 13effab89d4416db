// The document that declares what the owners of a tenant configure. A key that ends in `Env` names the variable that has
// a secret, and is always a direct key of its entry.
import * as z from 'zod';
import { Webhook } from '../alerts/webhook.ts';
import { CreateSilenceRequest } from '../api/lifecycle.ts';
import { SaveManifestRequest } from '../api/services.ts';
import { CreateUserRequest, UserId } from '../api/users.ts';
import { UpdateWebhookRequest } from '../api/webhooks.ts';
import { Role } from '../auth/user.ts';
import { ChannelCredential, ChannelSpec } from '../channels/channel.ts';
import { Json } from '../common/json.ts';
import { SettingName } from '../config/settings.ts';
import { ConnectionSpec } from '../connectors/connection.ts';
import { Credential, Name } from '../connectors/credential.ts';
import { StoredSource } from '../diagnosis/evidence-sources.ts';
import { Repository, RepositoryId } from '../gitops/repository.ts';
import { NoteInput } from '../notes/note.ts';
import { ServiceName } from '../probes/manifest.ts';
import { maxRunbookLength, RunbookName } from '../runbooks/definition.ts';
import { Project, ProjectId, ProjectIds } from '../tenancy/project.ts';

const maxEntries = 1000;

/** Entries by name. YAML reads a section that has no entries as null. */
const entriesOf = <Entry extends z.ZodType>(name: z.ZodType<string, string>, entry: Entry, description: string) =>
  z
    .record(name, entry)
    .refine((entries) => Object.keys(entries).length <= maxEntries, `must have at most ${maxEntries} entries`)
    .nullish()
    .transform((entries): Record<string, z.output<Entry>> => entries ?? {})
    .describe(description);

const secretIn = (content: string) =>
  z
    .string()
    .regex(/^[A-Z_][A-Z0-9_]{0,199}$/, 'must be the name of an environment variable, and not the secret itself')
    .optional()
    .describe(`The variable that has ${content}.`);

const slackSecrets = {
  botTokenEnv: secretIn('the bot token of a Slack app'),
  appTokenEnv: secretIn('its app-level token, for Socket Mode'),
  signingSecretEnv: secretIn('its signing secret, for requests from Slack'),
};

const CredentialEntry = Credential.omit({ name: true, deleting: true }).extend({
  valueEnv: secretIn('the value, if Mendgate stores it'),
  ...slackSecrets,
});

const UserEntry = z.strictObject({
  role: Role,
  name: CreateUserRequest.shape.name.optional(),
  email: CreateUserRequest.shape.email,
  subject: CreateUserRequest.shape.subject.describe('The OIDC subject. It can only be set for a new user.'),
  projects: z
    .union([ProjectIds, z.literal('all')], 'must be a list of projects, or all')
    .optional()
    .describe('Limits a user who is not an owner. Without it, a user keeps their limit.'),
});

const WebhookEntry = z.strictObject({
  source: Webhook.shape.source,
  auth: Webhook.shape.auth.optional().describe("Defaults to the source's usual method."),
  cluster: UpdateWebhookRequest.shape.cluster.nullable().describe('Defaults to the first cluster. null means none.'),
  clusters: Webhook.shape.clusters.nullable().describe('Without it, a webhook keeps its limit. null lifts it.'),
  mapping: Webhook.shape.mapping.nullable().describe('Without it, a webhook keeps its mapping. null removes it.'),
  disabled: z.boolean().optional().describe('A document can disable a webhook, but cannot enable it again.'),
  secretEnv: secretIn('the secret that senders use'),
});

const [Slack, Teams, PagerDuty, OutgoingWebhook] = ChannelSpec.options;
const credential = ChannelCredential.optional().describe(
  'Defaults to channel-NAME, which the keys for secrets declare.',
);
const tokenEnv = secretIn("the channel's token, URL or key");
const ChannelEntry = z.discriminatedUnion('type', [
  Slack.extend({ credential, ...slackSecrets }),
  Teams.extend({ credential, tokenEnv }),
  PagerDuty.extend({ credential, tokenEnv }),
  OutgoingWebhook.extend({ credential, tokenEnv }),
]);

const SourceEntry = StoredSource.omit({ name: true, hasCredential: true }).extend({
  credentialEnv: secretIn("the source's credential"),
});

const RepositoryEntry = Repository.pick({ provider: true, url: true, mappings: true, reading: true }).extend({
  tokenEnv: secretIn('the token that opens pull requests'),
  readTokenEnv: secretIn('the token for `reading`, which must not be able to write'),
});

const ManifestEntry = z.strictObject({
  intervalMinutes: SaveManifestRequest.shape.intervalMinutes.describe('Defaults to 5. null runs it only on request.'),
  source: SaveManifestRequest.shape.source.describe('The manifest, as YAML text.'),
});

const RunbookEntry = z.strictObject({
  projects: ProjectIds.optional().describe('Limits a new runbook to these projects.'),
  source: z.string().max(maxRunbookLength).describe('The runbook, as YAML text.'),
});

const { name: _name, durationSeconds: _duration, endsAt, ...silence } = CreateSilenceRequest.shape;
const SilenceEntry = z.strictObject({ ...silence, endsAt: endsAt.unwrap() });

const NoteEntry = z.strictObject({ text: NoteInput.shape.text, informational: NoteInput.shape.informational });

const SettingKey = z.string().refine((name) => SettingName.safeParse(name).success, {
  error: `is not a setting. Use ${SettingName.options.join(', ')}`,
});

/** The sections, in the order in which they are written. */
const sections = {
  credentials: entriesOf(Name, CredentialEntry, 'The secrets of connections and channels, by name.'),
  connections: entriesOf(Name, ConnectionSpec, 'The systems that runbooks use, by name.'),
  projects: entriesOf(ProjectId, Project.omit({ id: true }), 'What each team owns, by project.'),
  users: entriesOf(UserId, UserEntry, 'Users, by ID.'),
  webhooks: entriesOf(Webhook.shape.id, WebhookEntry, 'The endpoints that receive alerts, by ID.'),
  channels: entriesOf(Name, ChannelEntry, 'Where notifications go, by name.'),
  evidenceSources: entriesOf(Name, SourceEntry, 'Where metrics, logs and traces are read, by name.'),
  repositories: entriesOf(RepositoryId, RepositoryEntry, 'Git repositories, by name.'),
  settings: entriesOf(SettingKey, z.record(z.string(), Json), 'The fields that differ from the default, by setting.'),
  runbooks: entriesOf(RunbookName, RunbookEntry, 'The active runbooks, by name.'),
  serviceManifests: entriesOf(ServiceName, ManifestEntry, 'The services that are probed, by the name of the manifest.'),
  silences: entriesOf(Name, SilenceEntry, 'Standing silences, by name.'),
  notes: entriesOf(z.string().max(1000), NoteEntry, 'Notes, by CLUSTER/NAMESPACE[/WORKLOAD], ARN or probed service.'),
};

/** A configuration document. */
export const Configuration = z.strictObject({ $schema: z.string().optional(), ...sections });
export type SectionName = keyof typeof sections;
/** An entry of a section. */
export type Entry<Section extends SectionName> = z.output<(typeof sections)[Section]>[string];
/** A parsed document. It has every section. */
export type Configuration = { [Section in SectionName]: Record<string, Entry<Section>> };

/** The names of the sections, in the order in which they are written. */
export const sectionNames = Object.keys(sections) as SectionName[];

/** Identifies an entry. */
export interface EntryRef {
  section: SectionName;
  name: string;
}

/** A key of an entry that names a secret. */
export interface SecretReference extends EntryRef {
  key: string;
  variable: string;
}

/** What is wrong with a key of a document. */
export interface Problem {
  path: readonly PropertyKey[];
  message: string;
  /** The line within the key's text, from 1, if the text is a runbook. */
  line?: number;
}

/** Whether a key of an entry names a secret. */
export const isSecretKey = (key: string): boolean => key.endsWith('Env');

/** Lists the secrets that an entry names. */
export const listEntrySecrets = ({ section, name }: EntryRef, entry: object): SecretReference[] =>
  Object.entries(entry).flatMap(([key, variable]) =>
    isSecretKey(key) && typeof variable === 'string' && section !== 'settings' ? { section, name, key, variable } : [],
  );

/** Lists the secrets that a document names. */
export const listSecretReferences = (document: Configuration): SecretReference[] =>
  sectionNames.flatMap((section) =>
    Object.entries<object>(document[section]).flatMap(([name, entry]) => listEntrySecrets({ section, name }, entry)),
  );
