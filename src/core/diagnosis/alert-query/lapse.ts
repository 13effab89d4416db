// An alert also resolves when its monitoring system stops, so its own query is asked whether the problem is over.

import type { AlertQueryResult } from '../../../contracts/alerts/query.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { compareByTime, secondsBetween } from '../../../contracts/common/time.ts';
import type { AlertRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { truncateText } from '../../../text/text.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { openQueryContext, type QueryContext } from './collect.ts';
import { checkQuery } from './recheck.ts';

/** A source that has just restarted has no data yet. After this long without any, the series has rightly gone. */
const noDataSeconds = 600;
const maxQueries = 3;

interface Violation {
  record: AlertRecord;
  result: AlertQueryResult;
}

/**
 * Lists the alerts whose query has shown their violation in any investigation. CloudWatch's metric alarms are left
 * out, because they do not lapse: one without data says so.
 */
export async function listViolatedQueries(store: Store, { tenant, id }: Incident): Promise<Violation[]> {
  const partition = incidentPartition(tenant, id);
  const queries = (await loadItems(store, schemas.evidence, partition, prefixes.evidence))
    .map(({ value }) => value)
    .sort(compareByTime)
    .flatMap(({ alertQueries = [] }) => alertQueries)
    .filter(({ result }) => result?.violation !== undefined && result.alarm === undefined);
  if (queries.length === 0) return [];
  return (await loadItems(store, schemas.alert, partition, prefixes.alert))
    .flatMap(({ value: record }) => {
      const { result } = queries.findLast(({ alert }) => alert === record.fingerprint) ?? {};
      return result ? { record, result } : [];
    })
    .slice(0, maxQueries);
}

/** Says in a clause why the queries of an incident's resolved alerts do not show that the problem is over, if so. */
export async function findQueryObjection(
  ports: Pick<Ports, 'store' | 'aws' | 'evidence' | 'settings' | 'clock'>,
  incident: Incident,
): Promise<string | undefined> {
  const violations = await listViolatedQueries(ports.store, incident);
  if (violations.length === 0) return undefined;
  const context = await openQueryContext(ports, incident, ports.clock.now());
  return (await Promise.all(violations.map((violation) => findObjection(context, violation)))).find(Boolean);
}

async function findObjection(context: QueryContext, { record, result }: Violation): Promise<string | undefined> {
  const { alert, resolvedAt = context.at } = record;
  const name = `the query of "${truncateText(alert.title, 120)}"`;
  try {
    const state = await checkQuery(context, alert, result);
    if (state.is === 'violated') return `${name} ${state.message}`;
    // The series of an object's status ends when the object is fixed or replaced.
    const isAwaited = !result.rule.isObjectStatus && secondsBetween(resolvedAt, context.at) < noDataSeconds;
    return state.is === 'empty' && isAwaited ? `${name} returns no data from ${result.source}` : undefined;
  } catch (error) {
    const reason = shortenAround(redactText(toMendgateError(error).message), 200);
    return `${name} cannot be read from ${result.source} (${reason})`;
  }
}
