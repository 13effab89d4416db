// Selects the address to which Mendgate sends its own requests for a plan.
import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { listProbes, type Probe } from '../../../contracts/probes/manifest.ts';
import type { RequestAddress } from '../../../contracts/probes/own-requests.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { findLiteralCredential } from '../../platform/common/redaction.ts';
import { getTargetName } from '../../platform/common/service-names.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { listManifests } from '../services/manifests.ts';

/** Lists the probes that the `probes.verify` setting has for a plan's target. */
export async function listConfiguredProbes(
  settings: Ports['settings'],
  { tenant, cluster, plan }: Proposal,
): Promise<Probe[]> {
  const { verify } = (await settings.read(tenant, 'probes')).value;
  return verify
    .filter((entry) => (entry.cluster ?? cluster) === cluster && matchesTarget(entry.target, plan.target))
    .flatMap((entry) => entry.probes);
}

const matchesTarget = (pattern: Resource, target: Resource): boolean =>
  Object.entries(pattern).every(([field, value]) => target[field as keyof Resource] === value);

/** Returns the first address that an owner has configured for a plan's target, or else one that a firing alert probes. */
export async function findRequestAddress(
  { store, settings, inventory }: Pick<Ports, 'store' | 'settings' | 'inventory'>,
  proposal: Proposal,
): Promise<RequestAddress | undefined> {
  const { tenant, incident, plan } = proposal;
  if ((await settings.read(tenant, 'recovery')).value.sendRequests === false) return undefined;
  const probes = [...(await listConfiguredProbes(settings, proposal)), ...(plan.verification.probes ?? [])];
  // A manifest names no cluster, so with several clusters it could describe a namesake.
  const manifests = inventory.clusters.length === 1 ? await listManifests(store, tenant) : [];
  const listed = manifests
    .flatMap(({ manifest }) => manifest.services)
    .filter(({ name }) => name === `${plan.target.name}.${plan.target.namespace}`)
    .flatMap(listProbes)
    // The internal names of a cluster may not resolve where Mendgate runs.
    .sort((a, b) => Number(b.scope === 'external') - Number(a.scope === 'external'));
  const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert);
  const probed = alerts.flatMap(({ value }) => (value.resolvedAt ? [] : listProbedUrls(value.alert)));
  const [address] = [
    ...probes.flatMap((probe) => toAddress(probe, 'probe') ?? []),
    ...listed.flatMap((probe) => toAddress(probe, 'manifest') ?? []),
    ...probed.flatMap((url) => toAddress({ type: 'http', url }, 'alert') ?? []),
  ];
  return address && { ...address, service: getTargetName(plan.target) };
}

/**
 * The blackbox exporter and Grafana's checks have their URL in `instance` or `target`, and Datadog's in `url`. Guessed
 * labels are not used, because they can come from a text that quotes an attacker.
 */
const listProbedUrls = ({ source, labels, guess }: Alert): string[] =>
  guess
    ? []
    : [labels.instance, labels.target, source === 'datadog' ? labels.url : undefined].flatMap((url) => url ?? []);

/** Returns the address of a probe that is a plain GET without a credential. */
export function toAddress(probe: Probe, source: RequestAddress['source']): RequestAddress | undefined {
  if (probe.type !== 'http') return undefined;
  const { url, method = 'GET', headers, body, status, maxLatencyMs, insecure } = probe;
  // A label that was shortened ends in an ellipsis, and one that was redacted contains `secret:`, as a reference does.
  const parsed = /^https?:\/\/[!-~]{1,1990}$/.test(url) && !url.includes('secret:') ? URL.parse(url) : null;
  if (parsed === null || parsed.username || parsed.password || findLiteralCredential({ url })) return undefined;
  if (method !== 'GET' || headers || body) return undefined;
  return {
    url,
    source,
    ...(status && { status }),
    ...(maxLatencyMs && { maxLatencyMs }),
    ...(insecure && { insecure }),
  };
}
