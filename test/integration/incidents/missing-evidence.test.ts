import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { formatDiagnosis } from '../../../src/cli/output/diagnosis.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import {
  collectOfflineState,
  diagnoseOffline,
  loadConfig,
  openTarget,
} from '../../../src/runtime/local/offline-diagnosis.ts';
import {
  collectIncident,
  incidentsFolder,
  listHeldOutIncidents,
  listRecordedIncidents,
} from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import { failedRead } from '../../support/builders/failed-read.ts';
import { clusterRecord, crashLoopStatus, pod } from '../../support/builders/objects.ts';

const fixture = (name: string) => ({ snapshot: join(import.meta.dirname, '../../fixtures/diagnosis', name) });
const diagnoseAll = (record: ClusterStateRecord) => diagnose(record, {});

/** Turns the reads of the matching sources (a kind, `logs` or `signals`) into evidence gaps. */
const withhold = (record: ClusterStateRecord, sources: RegExp, gapReason: string): ClusterStateRecord => ({
  ...record,
  reads: record.reads.map(({ query, result }) => ({
    query,
    result: sources.test('kind' in query ? query.kind : query.verb) ? failedRead(gapReason) : result,
  })),
});
const gaps = [/^logs$/, /^(logs|Event)$/, /^(logs|ReplicaSet|Job)$/, /^(logs|Deployment|CronJob)$/, /^(?!Pod$)/];

describe('incomplete snapshots', () => {
  test.for(
    Object.entries({
      'crash-loop-with-a-mute-log': [
        'Deployment library/holds',
        'cause unknown',
        '0 of 2 ready',
        'with exit code 1',
        'holds 2.4.0 begins',
      ],
      'crash-loop-without-logs': [
        'StatefulSet library/loans',
        '0 of 2 ready',
        'CrashLoopBackOff after 212 restarts, with exit code 1',
        'kubectl logs loans-0 -n library -c loans --previous',
      ],
      'unhealthy-pod-whose-owner-is-absent': ['ReplicaSet library/holds-58c6d7b94f', 'CrashLoopBackOff'],
      'init-waits-and-nothing-serves': ['Deployment library/loans', 'no pod is ready', 'await-members', '8 min'],
    }),
  )('reports %s', async ([name, expected]) => {
    const result = await diagnoseOffline(fixture(name), {}, { plans: true });
    expect(result.diagnosis.findings).toHaveLength(1);
    const text = formatDiagnosis(result, 'plan', { at: result.at, width: 200, verbose: true });
    for (const part of expected) expect(text).toContain(part);
  });

  test.for(['crash-loop-with-a-mute-log', 'crash-loop-without-logs'])(
    'reports %s from its status when pods are forbidden',
    async (name) => {
      const { findings } = diagnoseAll(
        withhold(await collectOfflineState(fixture(name), {}), /^(Pod|logs)$/, 'forbidden'),
      );
      expect(findings.map(({ evidence }) => evidence[0]?.message)).toEqual([expect.stringContaining('0 of 2 ready')]);
    },
  );

  test('reports unreadable custom resources as an evidence gap', async () => {
    const { cluster, at, source } = await openTarget(fixture('bundle-with-side-files'));
    const restricted: typeof cluster = {
      ...cluster,
      async listCustomResources(_, onUnreadable) {
        onUnreadable?.('custom resources keda.sh', new MendgateError('Forbidden', 'denied', 'Grant access.'));
        return [];
      },
    };
    const record = await collectClusterState({
      cluster: restricted,
      at,
      source,
      scope: {},
      settings: loadConfig(undefined).diagnosis,
    });
    expect(diagnoseAll(record)).toMatchObject({
      healthy: false,
      evidenceGaps: [{ source: 'custom resources keda.sh', cause: 'forbidden', reason: 'forbidden' }],
    });
  });

  test('reports "Still starting" while it is too early for a finding', async () => {
    const record = {
      ...(await collectOfflineState(fixture('init-waits-and-nothing-serves'), {})),
      at: '2026-09-08T11:24:00.000Z',
    };
    const diagnosis = diagnoseAll(record);
    expect(diagnosis).toMatchObject({ healthy: false, findings: [], starting: [{ unavailable: true }] });
    const result = { at: record.at, diagnosis: toDiagnosis(diagnosis), summary: { problems: [], seen: [] } };
    const planning = { plans: [], unplanned: [], incomplete: [] };
    expect(
      formatDiagnosis({ ...result, ...planning }, 'diagnose', { at: record.at, width: 200, verbose: false }),
    ).toMatch(/^Too early to tell.*\n\nStill starting: Deployment library\/loans .*2 min.*await-members/);
  });
});

const gapReasons = ['not in the snapshot', 'forbidden'];

describe.for(gapReasons)('when evidence is %s', (gapReason) => {
  const waiting = (reason: string) => ({
    statuses: [{ name: 'app', ready: false, restartCount: 0, state: { waiting: { reason } } }],
  });
  const symptoms = {
    crash: { statuses: [crashLoopStatus('app', 1, 'Error')] },
    outOfMemory: { statuses: [crashLoopStatus('app', 137, 'OOMKilled')] },
    image: waiting('ImagePullBackOff'),
    config: waiting('CreateContainerConfigError'),
    pending: { phase: 'Pending', ...waiting('ContainerCreating') },
    notReady: {},
  };

  test.for(['none', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job', 'Node', 'Rollout'])(
    'reports every symptom of a pod with owner %s',
    (kind) => {
      const ownerReferences = kind === 'none' ? [] : [{ kind, name: 'cart', controller: true }];
      for (const [symptom, state] of Object.entries(symptoms)) {
        const record = clusterRecord([pod('cart-0', { ...state, metadata: { ownerReferences } })], {
          allNamespaces: true,
        });
        for (const gap of gaps) {
          const names = diagnoseAll(withhold(record, gap, gapReason)).findings.map(({ object }) => object.name);
          expect(names, `${symptom} without ${gap}`).toEqual([expect.stringMatching(/^cart/)]);
        }
      }
    },
  );
});

const heldOut = listHeldOutIncidents();
const incidents = listRecordedIncidents().filter((name) => !heldOut.has(name));
test('reports every recorded incident with a container in back-off, whatever evidence is missing', {
  tags: ['slow'],
}, async () => {
  let checked = 0;
  for (const name of incidents) {
    const replay = loadIncident(incidentsFolder, name);
    const { answer, evidence } = replay.incident;
    if (
      answer.findings.length === 0 ||
      evidence.refused?.Pod !== undefined ||
      !/"(CrashLoop|ImagePull)BackOff"/.test(JSON.stringify(evidence.objects))
    )
      continue;
    const record = await collectIncident(replay);
    for (const gapReason of gapReasons)
      for (const gap of gaps)
        expect(diagnoseAll(withhold(record, gap, gapReason)).findings, `${name} with ${gap} ${gapReason}`).not.toEqual(
          [],
        );
    checked += 1;
  }
  expect(checked).toBeGreaterThan(10);
});
