// A deployment applies an entry of its document when that entry changes, and not at every start. Otherwise a restart
// would undo what an owner has changed in the console, and bring back a secret that an owner has revoked.
import { channelCredentialPrefix } from '../../contracts/channels/channel.ts';
import type { EntryRef, Problem, SecretReference } from '../../contracts/configuration/document.ts';
import type { provisioningPorts } from '../../contracts/deployment/wiring.ts';
import type { Provisioned } from '../../contracts/store/items.ts';
import type { Client } from '../../shared/api/client.ts';
import type { ConfigurationFile } from '../../shared/configuration/parse.ts';
import { joinSentences, toSentence } from '../../text/text.ts';
import { applyChanges } from '../configuration/apply.ts';
import { planConfiguration } from '../configuration/plan.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { convertEarlierRecord, type DeployedSecrets, digestEntries, toEntryKey } from './digests.ts';

/** The ports of the routes that apply a document. */
export type ProvisioningPorts = Pick<Ports, (typeof provisioningPorts)[number]>;

/** A deployment's document, with the secrets that it names. */
interface DeployedConfiguration {
  file: ConfigurationFile;
  secrets: DeployedSecrets;
}

/** The tenant to configure, and the client that calls its routes as the deployment. */
interface Caller {
  tenant: string;
  client: Client;
}

/** What was done. Each problem and warning names its file, line and key. */
export interface ProvisioningResult {
  /** The number of entries that were written or removed. */
  applied: number;
  problems: string[];
  warnings: string[];
}

/**
 * Applies the entries that were added or changed since the last call, and removes those that have left the document. An
 * entry that fails is reported, and is tried again at the next call.
 */
export async function provision(
  ports: ProvisioningPorts,
  caller: Caller,
  configuration: DeployedConfiguration,
): Promise<ProvisioningResult> {
  const { file, secrets } = configuration;
  const key = keys.provisioned(caller.tenant);
  const stored = await loadItem(ports.store, schemas.provisioned, key);
  const record = stored?.value ?? { entries: {}, removed: [] };
  const last = 'entries' in record ? record : convertEarlierRecord(record, file.document, secrets);
  const wanted = digestEntries(file.document, secrets, last.entries);
  const { applied, problems, warnings } = isJsonEqual(wanted, last.entries)
    ? { applied: [], problems: [], warnings: [] }
    : await applyDifference(ports, caller, configuration, last, wanted);
  const next = recordOutcome(last, wanted, applied, problems);
  if (!isJsonEqual(next, record)) await ports.store.write([upsertItem(schemas.provisioned, key, stored, next)]);
  return { applied: applied.length, problems: problems.map(file.format), warnings: warnings.map(file.format) };
}

async function applyDifference(
  ports: ProvisioningPorts,
  { tenant, client }: Caller,
  { file, secrets }: DeployedConfiguration,
  { entries: before, removed }: Provisioned,
  wanted: Provisioned['entries'],
): Promise<{ applied: EntryRef[]; problems: Problem[]; warnings: Problem[] }> {
  const clusters = (await listConnectedClusters(ports, tenant)).map(({ id }) => id);
  const { site, clock, evidenceSetup } = ports;
  const target = { client, tenant, clusters, evidenceSetup, site: site.getConfig(), now: clock.now() };
  const readSecret = async ({ variable }: SecretReference) => secrets.get(variable)?.value;
  const getVersion = (entries: typeof wanted, secret: SecretReference) =>
    entries[toEntryKey(secret)]?.secrets[secret.key];
  const hasNewFields = (ref: EntryRef) => before[toEntryKey(ref)]?.entry !== wanted[toEntryKey(ref)]?.entry;
  // A changed channel needs its own credential, which an owner may have deleted with it.
  const neededCredentials = Object.keys(file.document.channels)
    .filter((name) => hasNewFields({ section: 'channels', name }))
    .map((name) => channelCredentialPrefix + name);
  const isEdited = (ref: EntryRef) =>
    hasNewFields(ref) || (ref.section === 'credentials' && neededCredentials.includes(ref.name));
  const plan = await planConfiguration(target, file.document, {
    readSecret,
    shouldApply: (ref) => isEdited(ref) || !isJsonEqual(before[toEntryKey(ref)], wanted[toEntryKey(ref)]),
    shouldKeepFields: (ref) => !isEdited(ref),
    shouldPrune: (ref) => toEntryKey(ref) in before,
    isSecretChanged: (secret) => getVersion(before, secret) !== getVersion(wanted, secret),
    mayRestore: (ref) => removed.includes(toEntryKey(ref)),
  });
  const results = await applyChanges(target, plan.changes, readSecret);
  const about = ({ section, name }: EntryRef, message: string): Problem => ({ path: [section, name], message });
  const failures = results.flatMap(({ change, error }) =>
    error ? about(change, joinSentences(toSentence(error.message), error.hint)) : [],
  );
  return {
    applied: results.flatMap(({ change, error }) => (error ? [] : change)),
    problems: [...plan.problems, ...failures],
    warnings: [
      ...plan.warnings,
      ...results.flatMap(({ change, warnings }) => warnings.map((text) => about(change, text))),
    ],
  };
}

/** An entry with a problem keeps its earlier digests, so that it still counts as changed. */
function recordOutcome(
  last: Provisioned,
  wanted: Provisioned['entries'],
  applied: readonly EntryRef[],
  problems: readonly Problem[],
): Provisioned {
  const failed = new Set(problems.map(({ path }) => path.slice(0, 2).join('/')));
  const entries = Object.fromEntries([
    ...Object.entries(wanted).filter(([id]) => !failed.has(id)),
    ...Object.entries(last.entries).filter(([id]) => failed.has(id)),
  ]);
  const revoked = applied.filter(({ section }) => section === 'users' || section === 'webhooks').map(toEntryKey);
  return { entries, removed: [...new Set([...last.removed, ...revoked])].filter((id) => !(id in entries)) };
}
