import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Plan, Target } from '../../../../../src/contracts/remediation/plan.ts';
import { isStillMeasured } from '../../../../../src/contracts/remediation/verification.ts';
import { buildTemplatePlan, type Moment, measureFix } from '../../../../support/builders/measured-fix.ts';
import { at, pod } from './fixtures.ts';

const ref = (kind: string, name: string): Target => ({ kind, namespace: 'shop', name });
const [report, failedRun, settings] = [ref('CronJob', 'report'), ref('Job', 'report-1'), ref('ConfigMap', 'settings')];
const template = { spec: { containers: [{ name: 'app', image: 'report:1' }], restartPolicy: 'Never' } };

/** A Job's name, when it is created, and how and when it ends, in seconds after the fix. */
type Run = [name: string, created: number, end?: 'Complete' | 'Failed', ended?: number];

interface Case {
  plan: Plan;
  runs?: Run[];
  hasCronJob?: boolean;
  pods?: KubeObject[];
}

function toMoment({ runs = [], hasCronJob = true, pods = [] }: Case, seconds: number): Moment {
  const build = ({ kind, ...metadata }: Target, fields: object, more = {}) =>
    ({ apiVersion: 'v1', kind, metadata: { ...metadata, uid: metadata.name, ...more }, ...fields }) as KubeObject;
  const ownerReferences = hasCronJob ? [{ kind: 'CronJob', name: 'report', uid: 'report', controller: true }] : [];
  const jobs = [['report-1', -600, 'Failed', -500] as Run, ...runs]
    .filter(([, created]) => created <= seconds)
    .map(([name, created, type, ended = Infinity]) => {
      const status =
        ended <= seconds ? { conditions: [{ type, status: 'True', lastTransitionTime: at(ended) }] } : { active: 1 };
      return build(
        ref('Job', name),
        { spec: { template }, status },
        { creationTimestamp: at(created), ownerReferences },
      );
    });
  const cronJob = build(report, { spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template } } }, status: {} });
  const objects = [build(settings, {}), ...(hasCronJob ? [cronJob] : []), ...jobs, ...pods];
  const list = async (kind: string) => objects.filter((object) => object.kind === kind);
  const get = async ({ kind, name }: Target) => (await list(kind)).find(({ metadata }) => metadata.name === name);
  return { at: at(seconds), cluster: { list, get, logs: async () => '' } };
}

/** Verifies a fix while the alert on the failed Job goes on firing, as it does until that Job is deleted. */
async function verify(fix: Case) {
  const alert = { source: 'alertmanager', title: 'KubeJobFailed', resource: failedRun } as const;
  const { check } = await measureFix(fix.plan, toMoment(fix, 0), { alert });
  for (let seconds = 10; ; seconds += seconds < 400 ? 30 : 400) {
    const verification = await check(toMoment(fix, seconds));
    if (!isStillMeasured(verification)) return { ...verification, seconds };
  }
}

const newImage = buildTemplatePlan(report);
const newSettings = buildTemplatePlan(settings, { verification: { type: 'kubernetes', affected: [failedRun] } });
const rerun = buildTemplatePlan(failedRun, {
  steps: [{ type: 'kubernetes.create', ref: ref('Job', 'rerun') }] as Plan['steps'],
});
const unpullable = pod('report-2-a', {
  ready: false,
  waiting: 'ImagePullBackOff',
  owner: { kind: 'Job', name: 'report-2', controller: true },
});

test.each<[string, string, RegExp, Case]>([
  [
    "a CronJob's next run completes after half an hour",
    'recovered',
    /the runs of CronJob/,
    { plan: newImage, runs: [['report-2', 1800, 'Complete', 1900]] },
  ],
  [
    "a CronJob's next run fails",
    'still_failing',
    /Job report-2 failed/,
    { plan: newImage, runs: [['report-2', 30, 'Failed', 90]] },
  ],
  [
    "the pod of a CronJob's next run cannot start",
    'still_failing',
    /ImagePullBackOff/,
    { plan: newImage, runs: [['report-2', 30]], pods: [unpullable] },
  ],
  [
    'a run from before the fix fails after it, and the next one completes',
    'recovered',
    /the runs of CronJob/,
    {
      plan: newImage,
      runs: [
        ['report-2', -20, 'Failed', 5],
        ['report-3', 200, 'Complete', 220],
      ],
    },
  ],
  ['a CronJob runs only tomorrow', 'looks_healthy', /has not completed a run since the fix/, { plan: newImage }],
  [
    'the blamed Job stays failed, and the next run of its CronJob completes',
    'recovered',
    /the runs of CronJob/,
    { plan: newSettings, runs: [['report-2', 100, 'Complete', 130]] },
  ],
  [
    'the blamed Job stays failed, and nothing runs it again',
    'looks_healthy',
    /Nothing fails now/,
    { plan: newSettings, hasCronJob: false },
  ],
  [
    'the plan runs a failed Job again, and that run completes',
    'recovered',
    /the runs of Job/,
    { plan: rerun, hasCronJob: false, runs: [['rerun', 1, 'Complete', 50]] },
  ],
  [
    'the plan runs a failed Job again, and that run fails',
    'still_failing',
    /rerun failed/,
    { plan: rerun, hasCronJob: false, runs: [['rerun', 1, 'Failed', 50]] },
  ],
])('if %s, the verdict is %s', async (_, verdict, message, fix) => {
  expect(await verify(fix)).toMatchObject({ verdict, message: expect.stringMatching(message) });
});
