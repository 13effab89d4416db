import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { findCommitAccess, isNamedBy } from '../../contracts/gitops/repository.ts';
import { describeUnreadable } from '../../views/gitops/repository.ts';
import { authorizeCluster, authorizeHistory } from '../evidence/history/access.ts';
import { listRegionChanges } from '../evidence/history/aws/evidence.ts';
import { recordDeployment } from '../evidence/history/deployments.ts';
import { listChanges } from '../evidence/history/list-changes.ts';
import { listRepositories } from '../planning/gitops/repositories.ts';
import { defineHandlers, ok } from './handler.ts';

const defaultPeriodSeconds = 86_400;

/** Handlers for reading the change history and for adding the deployments that CI reports. */
export const changeHandlers = defineHandlers('changes', {
  'list-changes': async (ports, { user, query }) => {
    const { cluster, isRegion, isOwned } = await authorizeHistory(ports, user, query);
    const { from, to } = selectPeriod(query, ports.clock.now());
    const { changes, gaps } = await (isRegion ? listRegionChanges : listChanges)(ports.store, {
      ...query,
      tenant: user.tenant,
      cluster,
      from,
      to,
      isOwned,
    });
    return ok({ cluster, from, to, items: changes, gaps });
  },
  'report-deployment': async (ports, { user, body }) => {
    const { cluster, project } = await authorizeCluster(ports, user, body);
    const change = await recordDeployment(ports, user, { ...body, cluster, project });
    const named = change.deployed?.repository;
    const isReadable =
      named === undefined ||
      (await listRepositories(ports.store, user.tenant)).some(
        (item) => isNamedBy(item, named) && findCommitAccess(item, { cluster, namespace: body.namespace, project }),
      );
    return { status: 201, body: { ...change, ...(!isReadable && { warning: describeUnreadable(named) }) } };
  },
});

/**
 * Applies the defaults to the period of a query.
 *
 * @throws MendgateError `InvalidInput` if it starts after its end, or in the future.
 */
export function selectPeriod(query: { from?: Instant | undefined; to?: Instant | undefined }, now: Instant) {
  const to = query.to !== undefined && query.to < now ? query.to : now;
  const from = query.from ?? addSeconds(to, -defaultPeriodSeconds);
  if (from <= to) return { from, to };
  throw new MendgateError('InvalidInput', `from: ${from} is after ${to}`, 'Use a start before the end and before now.');
}
