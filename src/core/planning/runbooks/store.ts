import type {
  ActivateRunbookRequest,
  RunbookDetails,
  SavedRunbook,
  SaveRunbookRequest,
} from '../../../contracts/api/runbooks.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { type Actor, tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { listRunbookSteps, type RunbookDefinition, type RunbookStep } from '../../../contracts/runbooks/definition.ts';
import type { Runbook, RunbookVersion } from '../../../contracts/runbooks/runbook.ts';
import { type AccessScope, isInScope } from '../../../contracts/tenancy/project.ts';
import { normalizeLine, truncateText } from '../../../text/text.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { type ChangeSet, commit } from '../../platform/store/commit.ts';
import { sha256Hex } from '../../platform/store/hash.ts';
import { keys, prefixes, runbookPartition } from '../../platform/store/keys.ts';
import { listItems, loadItem, requireItem } from '../../platform/store/read.ts';
import { createItem, deleteItem, type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { assertBase } from '../../platform/store/versions.ts';
import { type CommandGuard, loadCommandGuard } from '../../policy/command-guard/guard.ts';
import { requireValidRunbook } from './parse.ts';
import { diffVersions } from './render.ts';
import { validateDefinition } from './validate.ts';

/** Every investigation reads all runbooks. */
const maxRunbooks = 1000;
const maxListedVersions = 50;
const maxAuditDiffLength = 4000;

/** Who changes a runbook, and when. */
export interface RunbookChange {
  tenant: string;
  actor: Actor;
  now: Instant;
}

/** Lists a tenant's runbooks by name. */
export const listRunbooks = async (store: Store, tenant: string): Promise<Runbook[]> =>
  (await listItems(store, schemas.runbook, runbookPartition(tenant), prefixes.runbook)).map(({ value }) => value);

/** Loads one version. Throws `NotFound` if it does not exist. */
export async function requireRunbookVersion(
  store: Store,
  tenant: string,
  name: string,
  version: number,
): Promise<RunbookVersion> {
  const key = keys.runbookVersion(tenant, name, version);
  return (await requireItem(store, schemas.runbookVersion, key, `version ${version} of runbook ${name}`)).value;
}

/** Loads the version that may run. Returns undefined if the runbook does not exist, is not active or is outside the scope. */
export async function loadActiveVersion(
  store: Store,
  scope: AccessScope,
  name: string,
): Promise<RunbookVersion | undefined> {
  const active = (await loadActivation(store, scope.tenant, name))?.value;
  return active && isInScope(scope, active.limitedTo) ? active.version : undefined;
}

const loadActivation = (store: Store, tenant: string, name: string) =>
  loadItem(store, schemas.activeRunbook, keys.activeRunbook(tenant, name));

/** Loads a runbook. Throws `NotFound` if it does not exist. */
export const requireRunbook = (store: Store, tenant: string, name: string): Promise<Stored<Runbook>> =>
  requireItem(store, schemas.runbook, keys.runbook(tenant, name), `runbook ${name}`);

/** Lists who saved the latest versions, newest first. */
export function listVersions(
  store: Store,
  { tenant, name, latestVersion }: Runbook,
): Promise<RunbookDetails['history']> {
  return Promise.all(
    Array.from({ length: Math.min(latestVersion, maxListedVersions) }, async (_, index) => {
      const { version, parent, author, createdAt, comment } = await requireRunbookVersion(
        store,
        tenant,
        name,
        latestVersion - index,
      );
      return { version, parent, author, createdAt, comment };
    }),
  );
}

type SaveOptions = Omit<SaveRunbookRequest, 'source' | 'select'> &
  Partial<Pick<RunbookVersion, 'citations'>> &
  Pick<Runbook, 'origin'>;

/**
 * Stores YAML as the next version of the runbook that it names. The active version does not change.
 *
 * @throws MendgateError `Unprocessable` if the source does not match the schema, or `Conflict` if `base` is outdated.
 */
export const saveRunbook = (
  store: Store,
  source: string,
  change: RunbookChange,
  options: SaveOptions = {},
): Promise<SavedRunbook> =>
  commit(store, { tenant: change.tenant, incident: tenantLogId }, () => buildVersion(store, source, change, options));

/** Builds the changes of {@link saveRunbook}, for a transaction on the tenant's audit log. */
export async function buildVersion(
  store: Store,
  text: string,
  { tenant, actor, now }: RunbookChange,
  options: SaveOptions,
): Promise<ChangeSet<SavedRunbook>> {
  const source = normalizeSource(text);
  const definition = requireValidRunbook(source);
  const { name, title, match } = definition;
  const key = keys.runbook(tenant, name);
  const stored = await loadItem(store, schemas.runbook, key);
  const parent = stored && (await requireRunbookVersion(store, tenant, name, stored.value.latestVersion));
  if (parent?.source === source && !stored?.value.archived)
    return { output: { name, version: parent.version, changed: false } };
  if (parent === undefined) await assertCapacity(store, tenant);
  else assertCurrent(parent, stored?.value.archived, options.base);

  const version = (parent?.version ?? 0) + 1;
  const citations = options.citations ?? parent?.citations ?? [];
  const comment = options.comment && redactText(normalizeLine(options.comment, 500));
  const record = {
    tenant,
    name,
    version,
    parent: parent?.version,
    source,
    definition,
    citations,
    comment,
    author: actor.id,
    createdAt: now,
  };
  const { active, origin = options.origin, unreviewed = 0 } = stored?.value ?? {};
  const runbook: Runbook = {
    tenant,
    name,
    title,
    active,
    origin,
    limitedTo: (stored?.value ?? options).limitedTo,
    latestVersion: version,
    latestMatch: match,
    unreviewed: actor.kind === 'user' ? 0 : unreviewed + 1,
    updatedAt: now,
  };
  const diff = truncateText(redactText(diffVersions(parent ?? { version: 0, source: '' }, record)), maxAuditDiffLength);
  return {
    output: { name, version, changed: true },
    writes: [
      upsertItem(schemas.runbook, key, stored, runbook),
      createItem(schemas.runbookVersion, keys.runbookVersion(tenant, name, version), record),
    ],
    log: [
      {
        at: now,
        actor,
        event: 'runbook_saved',
        subject: name,
        detail: { version, sha256: sha256Hex(new TextEncoder().encode(source)), diff },
      },
    ],
  };
}

/** Editors and Git change line endings, which must not create a version. */
export function normalizeSource(text: string): string {
  const source = text
    .replace(/^\uFEFF/, '')
    .replace(/\r\n?/g, '\n')
    .toWellFormed();
  return source.endsWith('\n') ? source : `${source}\n`;
}

async function assertCapacity(store: Store, tenant: string): Promise<void> {
  if ((await listRunbooks(store, tenant)).filter(({ archived }) => !archived).length >= maxRunbooks)
    throw new MendgateError('Unprocessable', `there are already ${maxRunbooks} runbooks`, 'Archive some.');
}

function assertCurrent(
  { name, version, author }: RunbookVersion,
  isArchived: boolean | undefined,
  base: SaveOptions['base'],
): void {
  if (base === undefined) return;
  if (base.name !== name) throw new MendgateError('Conflict', `runbook ${name} already exists`, 'Choose another name.');
  if (isArchived && base.archived === false)
    throw new MendgateError(
      'Conflict',
      `runbook ${name} was archived since you began editing`,
      'Open it again to restore it.',
    );
  if (base.version !== version)
    throw new MendgateError(
      'Conflict',
      `${author} has saved version ${version} of ${name} since you began editing`,
      'Copy your changes and apply them to that version.',
      { changedBy: author },
    );
}

/**
 * Returns the part of a runbook that the confirmation of a step covers. The connection, the parameters and the match
 * decide what the step runs and where. The checks and the earlier steps decide whether it runs, and supply values.
 */
function selectConfirmedPart(definition: RunbookDefinition, index: number): object {
  const { title: _title, description: _description, leftOut: _leftOut, steps, ...shared } = definition;
  return { ...shared, steps: steps.slice(0, index + 1) };
}

/**
 * Returns the numbers of the steps that a reviewer must confirm, from 1. In a drafted runbook, these are the steps that
 * the guard does not judge read-only and that may run differently than in the active version. The method of drafting
 * does not matter, because the untrusted LLM worker reports it.
 */
export async function listStepsToConfirm(
  store: Store,
  { tenant, name, origin }: Runbook,
  { definition }: RunbookVersion,
  guard: CommandGuard,
): Promise<number[]> {
  if (origin === undefined) return [];
  const current = (await loadActivation(store, tenant, name))?.value.version;
  const isConfirmed = (index: number) =>
    current !== undefined &&
    isJsonEqual(selectConfirmedPart(current.definition, index), selectConfirmedPart(definition, index));
  const issues = validateDefinition(definition, guard).filter(({ severity }) => severity === 'review');
  const { steps, onRecovery, onEscalation } = definition;
  const sections: Record<PropertyKey, RunbookStep[] | undefined> = { steps, onRecovery, onEscalation };
  const reviewed = issues.map(({ path: [section = '', position] }) => sections[section]?.[Number(position)]);
  return listRunbookSteps(definition).flatMap((step, index) => {
    const mayChange = (step.uses ?? step.manual) !== undefined || reviewed.includes(step);
    return mayChange && !isConfirmed(index) ? index + 1 : [];
  });
}

/**
 * Makes a version the one that runs.
 *
 * @throws MendgateError `Unprocessable` if it has an error, such as a command that the guard refuses, if a step of a
 * drafted runbook is not confirmed, or if a confirmed step does not exist.
 */
export async function activateRunbook(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  { name, version, confirmedSteps = [], base }: ActivateRunbookRequest & { name: string },
  { tenant, actor, now }: RunbookChange,
): Promise<Runbook> {
  const selected = await requireRunbookVersion(store, tenant, name, version);
  const { source, definition } = selected;
  const unknown = confirmedSteps.filter((number) => listRunbookSteps(definition)[number - 1] === undefined);
  if (unknown.length > 0)
    throw new MendgateError(
      'Unprocessable',
      `version ${version} of runbook ${name} has no step ${unknown.join(', ')}`,
      `Read its steps with \`mendgate runbooks show ${name} ${version}\`.`,
    );
  const guard = await loadCommandGuard((await settings.read(tenant, 'guard')).value);
  const active = { version, by: actor.id, at: now, match: requireValidRunbook(source, guard).match };
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireRunbook(store, tenant, name);
    const activation = await loadActivation(store, tenant, name);
    const previous = activation?.value.version.version ?? null;
    if (previous === version) return { output: null };
    const value = { activeVersion: stored.value.active?.version ?? null, archived: stored.value.archived ?? false };
    await assertBase(store, base, { tenant, type: 'runbook', name, value });
    const required = await listStepsToConfirm(store, stored.value, selected, guard);
    const missing = required.filter((number) => !confirmedSteps.includes(number));
    if (missing.length > 0)
      throw new MendgateError(
        'Unprocessable',
        `version ${version} of the drafted runbook ${name} has steps that are not confirmed: ${missing.join(', ')}`,
        `Read them with \`mendgate runbooks show ${name} ${version}\`, and pass their numbers to \`runbooks activate --confirm\`.`,
      );
    return {
      output: null,
      writes: [
        updateItem(schemas.runbook, stored, {
          ...stored.value,
          active,
          archived: undefined,
          unreviewed: 0,
          updatedAt: now,
        }),
        upsertItem(schemas.activeRunbook, keys.activeRunbook(tenant, name), activation, {
          version: selected,
          limitedTo: stored.value.limitedTo,
        }),
      ],
      log: [
        {
          at: now,
          actor,
          event: 'runbook_activated',
          subject: name,
          detail: {
            version,
            previous,
            sha256: sha256Hex(new TextEncoder().encode(source)),
            ...(required.length > 0 && { confirmedSteps: required }),
          },
        },
      ],
    };
  });
  return (await requireRunbook(store, tenant, name)).value;
}

/** Lets all projects see and run a runbook, with all of its versions and the passages that they cite. */
export async function shareRunbook(
  store: Store,
  name: string,
  { tenant, actor, now }: RunbookChange,
): Promise<Runbook> {
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireRunbook(store, tenant, name);
    const { limitedTo, ...runbook } = stored.value;
    if (limitedTo === undefined) return { output: null };
    const activation = await loadActivation(store, tenant, name);
    return {
      output: null,
      writes: [
        updateItem(schemas.runbook, stored, { ...runbook, updatedAt: now }),
        ...(activation ? [updateItem(schemas.activeRunbook, activation, { version: activation.value.version })] : []),
      ],
      log: [{ at: now, actor, event: 'runbook_shared', subject: name, detail: { previousProjects: limitedTo } }],
    };
  });
  return (await requireRunbook(store, tenant, name)).value;
}

/** Stops a runbook from running and optionally archives it. Its versions are kept. */
export async function deactivateRunbook(
  store: Store,
  { name, archive }: { name: string; archive?: true },
  { tenant, actor, now }: RunbookChange,
): Promise<Runbook> {
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireRunbook(store, tenant, name);
    const { active, ...runbook } = stored.value;
    const activation = await loadActivation(store, tenant, name);
    if (activation === undefined && (archive ? runbook.archived : active === undefined)) return { output: null };
    const event = archive ? 'runbook_archived' : 'runbook_deactivated';
    return {
      output: null,
      writes: [
        updateItem(schemas.runbook, stored, { ...runbook, archived: archive, unreviewed: 0, updatedAt: now }),
        ...(activation ? [deleteItem(activation)] : []),
      ],
      log: [{ at: now, actor, event, subject: name, detail: { previous: active?.version ?? null } }],
    };
  });
  return (await requireRunbook(store, tenant, name)).value;
}
