// @module-tag slow

import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { secondsBetween } from '../../../src/contracts/common/time.ts';
import type { IncidentStatus } from '../../../src/contracts/incidents/lifecycle.ts';
import type { RemediationOutcome } from '../../../src/contracts/remediation/remediation.ts';
import type { Wait } from '../../../src/core/incidents/waits.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { withExecutor } from '../../support/server/plans.ts';
import { type SimulationOptions, simulate, twoFaults } from './simulate.ts';

const defaultConfig = fileURLToPath(new URL('../../../layers/default-config', import.meta.url));
const deny = () => Promise.reject(new MendgateError('Unprocessable', 'denied', 'Injected by the simulation.'));

const denyFix = (ports: Ports) => withExecutor(ports, () => ({ patch: deny }));
const denyRollback = (ports: Ports) =>
  withExecutor(ports, (cluster) => ({
    patch: async (ref, ...args) =>
      JSON.stringify(await cluster.get(ref)).includes('"manager":"mendgate-') ? deny() : cluster.patch(ref, ...args),
  }));
/** The cluster cannot be read for five minutes after the first write. */
function loseCluster(): (ports: Ports) => Ports {
  let writtenAt: string | undefined;
  return (ports) => ({
    ...ports,
    clusters: {
      async open(id, identity) {
        const now = ports.clock.now();
        if (identity === 'reader' && writtenAt && now > writtenAt && secondsBetween(writtenAt, now) < 300)
          throw new MendgateError('Unavailable', 'the cluster is gone', 'Injected by the simulation.');
        const cluster = await ports.clusters.open(id, identity);
        return {
          ...cluster,
          patch(ref, patch, options) {
            if (!options?.dryRun) writtenAt ??= now;
            return cluster.patch(ref, patch, options);
          },
        };
      },
    },
  });
}
const failTriage = (ports: Ports): Ports => ({
  ...ports,
  settings: {
    ...ports.settings,
    read: (tenant, name) => (name === 'triage' ? deny() : ports.settings.read(tenant, name)),
  },
});

const band = { can_auto_apply: true, requires_approval: false, notification_required: false, rollback_required: true };
const automatic = {
  bands: { AUTO: band },
  conditions: [],
  order: [],
  defaultBand: 'AUTO',
  resolution_requires_approval: false,
};

type Way = Partial<SimulationOptions>;
const fixed: Way = {};
const fixedExternally: Way = { decision: 'none', fixedExternally: true };

/** A new status, outcome or kind of wait does not compile until it is listed. A pull request needs a Git host, a read a model, and an undo a user. */
const ways: Record<
  IncidentStatus | Exclude<RemediationOutcome, 'read' | 'undone'> | Exclude<Wait['kind'], 'pull_request'>,
  Way
> = {
  open: fixed,
  pending: fixed,
  waiting: fixed,
  plan_approval: fixed,
  running: fixed,
  looks_healthy: fixed,
  recovered: { lastStep: 'applied' },
  closed: fixedExternally,
  withdrawn: { symptom: 'hidden' },
  escalated: { paging: { wrapPorts: failTriage } },
  rejected: { decision: 'rejected' },
  expired: { decision: 'none' },
  kept: { scenario: twoFaults },
  rolled_back: { lastStep: 'harmful' },
  refused: { paging: { wrapPorts: denyFix } },
  failed: { lastStep: 'harmful', paging: { wrapPorts: denyRollback } },
  unverified: { paging: { wrapPorts: loseCluster() } },
  recurred: { paging: { wrapPorts: loseCluster(), relapses: true } },
  stopped: { paging: { policy: automatic, isKillSwitchOn: true } },
  triage_review: { paging: { triage: { review: { required: true, timeoutSeconds: 900 } } } },
  confirmation: { lastStep: 'harmful', paging: { recovery: { askBeforeRollback: true } } },
  suggestion: { isAssistant: true },
};
const cases = [...Map.groupBy(Object.entries(ways), ([, way]) => way)].map(([way, entries]) => ({
  way,
  names: entries.map(([name]) => name),
}));

test.for(cases)(
  'a firing alert stays visible, and a human is told once: $names',
  { timeout: 300_000 },
  async ({ way, names }) => {
    const usual = {
      scenario: 'demo-memory',
      decision: 'approved',
      symptom: 'intermittent',
      crashes: 3,
      paging: {},
      defaultConfig,
    } as const;
    const missing = new Set(names);
    for (let seed = 1; seed <= Number(process.env.SEEDS ?? 10) / 10 || (missing.size > 0 && seed <= 3); seed++) {
      const { violations, reached } = await simulate(seed, { ...usual, ...way });
      expect(violations, `seed ${seed}`).toEqual([]);
      for (const name of reached) missing.delete(name);
    }
    expect([...missing]).toEqual([]);
  },
);
