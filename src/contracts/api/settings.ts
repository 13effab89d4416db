import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { SettingName, type SettingValue, settingSchemas } from '../config/settings.ts';
import { KillSwitch, SettingVersion } from '../store/items.ts';
import { pageSchema } from './common.ts';
import { ReplayPage, ReplayRequest, Simulation, SimulationRequest } from './policy.ts';
import { defineRoutes } from './routes/route.ts';

const variants = SettingName.options.map((name) =>
  z.strictObject({
    name: z.literal(name),
    /** 0 if the default configuration applies. */
    version: z.int().min(0),
    sha256: z.string(),
    document: settingSchemas[name],
  }),
);
type Variant = (typeof variants)[number];

/** The compiler cannot see that each variant pairs a name with its own document, so the type says so. */
const ValidSetting = z.discriminatedUnion('name', variants as [Variant, ...Variant[]]) as z.ZodType as z.ZodType<
  { [N in SettingName]: { name: N; version: number; sha256: string; document: SettingValue<N> } }[SettingName]
>;

/** A version that another release saved, and that this one cannot use. */
const InvalidSetting = SettingVersion.pick({ version: true, document: true }).extend({
  name: SettingName,
  sha256: z.string(),
  problem: z.string(),
});

/** The latest saved version of a setting, or the default. */
export const Setting = z.union([ValidSetting, InvalidSetting]);
export type Setting = z.infer<typeof Setting>;
nameSchema({ Setting }, 'The latest version of a setting. If it has a `problem`, it must be replaced.');

const SettingDocument = z.union(Object.values(settingSchemas));
nameSchema({ SettingDocument }, 'The complete document of the setting named in the path.');

const UpdateSettingQuery = z.strictObject({
  allowUnknownNames: z
    .enum(['true', 'false'])
    .optional()
    .describe(
      'Whether to save a policy that adds an unknown cluster or runbook, or a namespace that looks misspelled.',
    ),
});

const UpdateSettingResponse = SettingVersion.pick({ version: true, sha256: true }).extend({
  name: SettingName,
  /** Likely mistakes that did not prevent the update. */
  warnings: z.array(z.string()).optional(),
});
nameSchema({ UpdateSettingResponse }, 'The version created by an update.');

const SettingHistoryEntry = SettingVersion.pick({ by: true, at: true, restoredFrom: true })
  .partial()
  .extend({
    /** 0 is the default, which has no author and no time. */
    version: z.int().min(0),
    /** The first differences from the version before, as `path: old -> new`, with secrets masked. */
    changes: z.array(z.string()),
  });
export type SettingHistoryEntry = z.infer<typeof SettingHistoryEntry>;
const SettingHistory = pageSchema(SettingHistoryEntry);
nameSchema({ SettingHistory }, 'The versions of a setting, newest first.');

const SettingHistoryQuery = z.strictObject({
  limit: z.coerce.number().int().min(1).max(50).default(20),
  cursor: z
    .string()
    .regex(/^\d{1,10}$/, 'must be the cursor of the previous page')
    .optional(),
});

const EarlierSetting = z.strictObject({
  name: SettingName,
  version: z.int().min(0),
  document: SettingVersion.shape.document,
  /** What restoring it would change, as a unified diff. Absent if nothing. */
  diff: z.string().optional(),
});
nameSchema({ EarlierSetting }, 'One version of a setting. It need not be valid for this release.');

const RestoreSettingRequest = z.strictObject({ restore: z.int().min(0).max(9_999_999_999) });
nameSchema({ RestoreSettingRequest }, 'The version to save again. 0 is the default.');

/** Where a change is kept until the database can be written. Only `reserve` survives a restart. */
export const PendingPlace = z.enum(['reserve', 'memory']);
export type PendingPlace = z.infer<typeof PendingPlace>;

/** Turns the kill switch on or off. */
const KillSwitchRequest = z.strictObject({ stopped: z.boolean() });
nameSchema({ KillSwitchRequest }, 'The desired state of the kill switch.');

/** The state of the kill switch. `by` and `at` are omitted if it has never been changed. */
const KillSwitchState = KillSwitch.omit({ stops: true }).partial({ by: true, at: true }).extend({
  /** Set while the state is in effect but not stored in the database yet. */
  pending: PendingPlace.optional(),
});
nameSchema({ KillSwitchState }, 'The state of the kill switch and its last change.');

/** Routes for reading, replacing and restoring settings, and for trying out a policy. */
export const settingRoutes = defineRoutes('settings', ['clock', 'store', 'settings', 'inventory'], {
  'simulate-policy': {
    endpoint: 'POST /api/v1/settings/policy/simulations',
    summary: 'Show what triage and policy would do with an alert',
    access: { role: 'approver', scope: 'settings' },
    body: SimulationRequest,
    maxBodyBytes: 272 * 1024,
    idempotency: 'inherent',
    response: Simulation,
    errors: ['Unprocessable'],
  },
  'replay-policy': {
    endpoint: 'POST /api/v1/settings/policy/replays',
    summary: 'Compare draft approval rules with the saved ones on past incidents',
    access: { role: 'owner', scope: 'settings' },
    body: ReplayRequest,
    maxBodyBytes: 272 * 1024,
    idempotency: 'inherent',
    response: ReplayPage,
    errors: ['Unprocessable'],
  },
  'get-setting': {
    endpoint: 'GET /api/v1/settings/:name',
    summary: 'Get the effective value and version of a setting',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: Setting,
    errors: ['NotFound', 'Unprocessable'],
  },
  'put-setting': {
    endpoint: 'PUT /api/v1/settings/:name',
    summary: 'Replace a setting',
    access: { role: 'owner', scope: 'settings' },
    query: UpdateSettingQuery,
    body: SettingDocument,
    handlerParsesBody: true,
    maxBodyBytes: 256 * 1024,
    ifMatch: 'required',
    etag: true,
    response: UpdateSettingResponse,
    errors: ['NotFound', 'Unprocessable'],
  },
  // It shows what the tenant's audit log does, and has the same readers.
  'list-setting-versions': {
    endpoint: 'GET /api/v1/settings/:name/versions',
    summary: 'List the versions of a setting, with who changed what',
    access: { role: 'viewer', scope: 'read' },
    query: SettingHistoryQuery,
    response: SettingHistory,
    errors: ['NotFound'],
  },
  // An earlier version can have what an owner has since removed, so only a signed-in owner can read or restore one.
  'get-setting-version': {
    endpoint: 'GET /api/v1/settings/:name/versions/:version',
    summary: 'Get one version of a setting',
    access: { role: 'owner' },
    etag: true,
    response: EarlierSetting,
    errors: ['NotFound'],
  },
  'restore-setting': {
    endpoint: 'POST /api/v1/settings/:name/versions',
    summary: 'Save an earlier version of a setting as a new one',
    description: 'It passes the checks of any other update. `If-Match` is the ETag of the current version.',
    access: { role: 'owner' },
    query: UpdateSettingQuery,
    body: RestoreSettingRequest,
    idempotency: 'response',
    ifMatch: 'required',
    etag: true,
    response: UpdateSettingResponse,
    errors: ['NotFound', 'Unprocessable'],
  },
});

/** Routes for the kill switch. */
export const killSwitchRoutes = defineRoutes('kill-switch', ['clock', 'store', 'site'], {
  'get-kill-switch': {
    endpoint: 'GET /api/v1/kill-switch',
    summary: 'Get the state of the kill switch',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: KillSwitchState,
  },
  'put-kill-switch': {
    endpoint: 'PUT /api/v1/kill-switch',
    summary: 'Turn the kill switch on or off',
    access: { role: 'approver', projectMembers: true },
    body: KillSwitchRequest,
    ifMatch: 'optional',
    etag: true,
    response: KillSwitchState,
  },
});
