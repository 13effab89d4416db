import type { AwsEvidence, AwsResourceEvidence } from '../../../../../contracts/aws/evidence.ts';
import type { AwsRef } from '../../../../../contracts/aws/resources.ts';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import { type ClusterStateRecord, hasCluster } from '../../../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../../../contracts/incidents/incident.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import { getEksIdentity } from '../../../../alerts/clusters.ts';
import { createCallFinder } from '../../../../diagnosis/aws/calls.ts';
import { createAwsEvidence } from '../../../../diagnosis/aws/collect.ts';
import { collectResource } from '../../../../diagnosis/aws/collect-resources.ts';
import { isKnownOnlyFromLog } from '../../../../evidence/aws/view.ts';
import { addAwsChanges } from '../../../../evidence/history/aws/evidence.ts';
import { meterAws } from '../../../../platform/access/evidence-sources/scan-budget.ts';
import type { AwsReader } from '../../../../platform/ports/aws.ts';
import type { Ports } from '../../../../platform/ports/ports.ts';

/** The account and Region that a model may read. No tool has a parameter for either. */
export interface AwsScope {
  reader: AwsReader;
  location: Pick<Resource, 'account' | 'region'>;
  /** Collects the masked evidence about one resource as the rules do. It stores nothing. */
  examine(ref: AwsRef): Promise<AwsEvidence>;
}

/**
 * Opens the account and Region of an incident's alert or, for an incident in a cluster, those that it is connected to.
 *
 * @returns Undefined if no account is connected, and for the incident of a project, because projects own nothing in AWS.
 * @throws MendgateError `Forbidden` if they are not connected, or if the tenant is not the primary one.
 */
export async function openAwsScope(
  ports: Pick<Ports, 'store' | 'settings' | 'aws' | 'inventory'>,
  incident: Pick<Incident, 'tenant' | 'id' | 'project' | 'cluster'>,
  record: ClusterStateRecord,
): Promise<AwsScope | undefined> {
  const { tenant, id: session, project, cluster } = incident;
  if (project !== undefined || ports.aws.regions.length === 0) return undefined;
  const { aws, at } = record;
  // A log must not choose the Region.
  const isStated = aws && (!hasCluster(record) || (aws.resources.length > 0 && !isKnownOnlyFromLog(aws, aws.subject)));
  const connected = ports.inventory.clusters.find(({ id }) => id === cluster);
  const place = isStated ? aws.subject : connected && getEksIdentity(connected);
  const region = place?.region ?? ports.aws.regions[0];
  const accounts = meterAws(ports, incident);
  const reader = await accounts.open({ account: place?.account, region, isOwnAccount: true }, 'reader', { session });
  const location = { account: reader.id, region };
  async function examine(ref: AwsRef) {
    const evidence = { ...createAwsEvidence(accounts, { ...ref, ...location }), alertedAt: aws?.alertedAt };
    const redactionKey = await accounts.getRedactionKey?.();
    const collection = { account: reader, evidence, at, alerts: [], redactionKey, seen: new Set<string>() };
    const found = await collectResource(collection, { ref }, createCallFinder(reader, evidence, collection.seen));
    if (found && isShownToExist(found.resource)) evidence.resources.push(found.resource);
    return (await addAwsChanges(ports, { ...record, aws: evidence }, { tenant, session })).aws ?? evidence;
  }
  // A model describes a resource, tries a plan for it, and then has its answer checked.
  const examined = new Map<string, Promise<AwsEvidence>>();
  function examineOnce(ref: AwsRef) {
    const result = examined.get(formatAwsRef(ref)) ?? examine(ref);
    examined.set(formatAwsRef(ref), result);
    return result;
  }
  return { reader, location, examine: examineOnce };
}

/** A type without a state of its own is described under any name, also if its configuration cannot be read. */
const isShownToExist = ({ state, properties, related, metrics }: AwsResourceEvidence): boolean =>
  state.kind !== 'Other' ||
  Boolean(state.status ?? properties) ||
  [related, ...Object.values(metrics)].flat().length > 0;
