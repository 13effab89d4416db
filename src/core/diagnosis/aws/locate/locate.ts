// Finds the AWS resources that alerts are about, by looking them up.

import type { Alert } from '../../../../contracts/alerts/alert.ts';
import type { AwsEvidence } from '../../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../../contracts/aws/resource-types/cloudwatch.ts';
import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { AwsRef, alarmKind } from '../../../../contracts/aws/resources.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { isSameMetric } from '../../../evidence/aws/signals.ts';
import type { Aws } from '../../../platform/ports/aws.ts';
import { sanitize } from '../reads.ts';
import { collectAlarms, followAlarms } from './alarms.ts';
import { formatTags, listScopeTags } from './scope.ts';
import { formatNames, type Match, type Search } from './search.ts';
import { followTags, isAboutMembers, isNamedInFull } from './tags.ts';

/** Alerts that name no single resource share an incident, although their tags differ. */
const maxAlerts = 3;

/** What to look up. `session` identifies the reads in CloudTrail. */
export interface LocateOptions extends Pick<Search, 'at' | 'isTrial'> {
  session: string;
  /** Without alerts, the subject must be complete. */
  alerts?: readonly Alert[] | undefined;
}

/** The opened account and Region, and the resources to examine in it. The subject is first, unless it is an alarm. */
export interface Location {
  search: Search;
  matches: Match[];
}

/**
 * Completes the subject of the evidence, and adds the alerts' alarms and what was assumed.
 *
 * @throws MendgateError with a remedy, if the place may not be read, or if no place or several fit.
 */
export async function locateResource(aws: Aws, evidence: AwsEvidence, options: LocateOptions): Promise<Location> {
  const { alerts = [], session, at, isTrial } = options;
  const named = evidence.subject;
  const ref = AwsRef.safeParse(named).data;
  const own = alerts.filter(({ resource }) => resource && formatAwsRef(resource) === formatAwsRef(named));
  const open = async (location: Parameters<Aws['open']>[0]): Promise<Search> => ({
    account: await aws.open(location, 'reader', { session }),
    evidence,
    at,
    isTrial,
  });
  const isTagged = ref !== undefined && own.length > 0 && !own.some(({ alarm }) => alarm);
  const { search, matches } = isTagged
    ? await searchRegions(aws, evidence, own, open, (search) =>
        Promise.all(own.slice(0, isAboutMembers(ref) ? maxAlerts : 1).map((alert) => followTags(search, ref, alert))),
      )
    : { search: await open(named), matches: ref ? [{ ref }] : [] };
  await collectAlarms(search, evidence, alerts);
  matches.push(...(await followAlarms(search, evidence, alerts)));

  const isComposite = named.kind === alarmKind && evidence.alarms.some(({ children }) => children);
  const [first] = matches;
  if (first && !isComposite) evidence.subject = { ...first.ref, ...pickLocation(evidence.subject) };
  if (formatAwsRef(evidence.subject) !== formatAwsRef(named)) evidence.named = named;
  const assumptions = new Set([evidence.assumption, ...matches.map((match) => match.assumption)].filter(Boolean));
  if (assumptions.size > 0) evidence.assumption = sanitize([...assumptions].join(' '));
  evidence.alertedAt = alerts.flatMap(({ startedAt }) => startedAt ?? []).sort()[0];
  const stated = alerts.flatMap((alert) => listAlertMetrics(alert, evidence.subject));
  evidence.alertMetrics = [...new Set([...stated, ...evidence.alarms.flatMap(({ metricNames }) => metricNames)])];
  return { search, matches };
}

const pickLocation = ({ account, region }: Resource) => ({ account, region });

/** Searches the Region that an alert states, or else all. A Region that cannot be read fails it, because it could fit too. */
async function searchRegions(
  aws: Aws,
  evidence: AwsEvidence,
  alerts: readonly Alert[],
  open: (location: Parameters<Aws['open']>[0]) => Promise<Search>,
  find: (search: Search) => Promise<Match[][]>,
): Promise<Location> {
  const named = evidence.subject;
  const regions = named.region === undefined && aws.regions.length > 0 ? aws.regions : [named.region];
  const searched = await Promise.all(
    regions.map(async (region) => {
      const search = await open({ account: named.account, region, isOwnAccount: true });
      return { search, region, matches: (await find(search)).flat() };
    }),
  );
  const places = searched.filter(({ matches }) => matches.length > 0);
  const [place, other] = places;
  const [match] = place?.matches ?? [];
  const tags = formatTags(alerts.slice(0, 1).flatMap(listScopeTags));
  if (place === undefined || match === undefined)
    throw new MendgateError(
      'NotFound',
      `${named.kind === metricSource.kind ? `the source of ${named.name}` : formatAwsRef(named)} was not found in account ${searched[0]?.search.account.id} (${regions.join(', ')})${tags && ` with the tags ${tags}`}`,
      named.kind === metricSource.kind && !isAboutMembers(named)
        ? 'If it is a Kubernetes workload, add the tags kube_cluster_name and kube_namespace.'
        : 'Check its name. If it is in another account, send the alert to a Mendgate deployment there.',
    );
  if (other !== undefined || (place.matches.length > 1 && !isAboutMembers(named))) {
    const names = places.flatMap(({ matches, region }) =>
      matches.map(({ ref }) => `${formatAwsRef(ref)} in ${region}`),
    );
    const { name, parent } = findResourceType(match.ref.kind)?.dimensions ?? {};
    throw new MendgateError(
      'Unprocessable',
      `several resources fit the alert (${formatNames(names)})`,
      `Say which one it is about, with the tags ${['region', parent, name].filter(Boolean).join(', ').toLowerCase()}.`,
    );
  }
  const location = { account: place.search.account.id, region: place.region };
  const omitted = [
    ...(named.account === undefined ? ['account'] : []),
    ...(named.region === undefined ? ['Region'] : []),
    ...(match.assumption || isNamedInFull(named, match.ref) ? [] : ['full name']),
  ];
  evidence.subject = { ...named, ...location };
  if (omitted.length > 0)
    evidence.assumption = `The alert does not state the ${omitted.join(' or ')}, so ${formatAwsRef(match.ref)} in account ${location.account} (${location.region}) is assumed.`;
  return place;
}

/** Other monitoring systems name the metric in a label or the title. A user's request is about any problem. */
function listAlertMetrics({ source, alarm, labels, title }: Alert, { kind }: Resource): string[] {
  if (alarm !== undefined) return alarm.metrics.map(({ name }) => name);
  const signal = Object.keys(findResourceType(kind)?.signals ?? {}).find((name) =>
    isSameMetric(labels.metric ?? '', name),
  );
  return source === 'manual' ? [] : [signal ?? sanitize(labels.metric ?? title)];
}
