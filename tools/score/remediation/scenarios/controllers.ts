import { create, deploy, type Scenario, type Step, settle } from '../scenario.ts';
import { imageOf } from '../simulation/application.ts';
import type { NamespaceView } from '../simulation/cluster-cache.ts';

const quota = (hard: object): Step => create('ResourceQuota $ns/compute', { spec: { hard } });
const withoutResources = deploy({ container: { resources: {} } });
const enforce = (level: string): Step => ({
  target: 'Namespace $ns',
  patch: { metadata: { labels: { 'pod-security.kubernetes.io/enforce': level } } },
});

function autoscale(name: string, maxReplicas: number): Step {
  const metrics = [
    { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } } },
  ];
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name };
  return create('HorizontalPodAutoscaler $ns/api', { spec: { scaleTargetRef, maxReplicas, metrics } });
}
function isAutoscaling(view: NamespaceView): boolean {
  const reasons = view.get('HorizontalPodAutoscaler', 'api')?.status?.conditions?.map(({ reason }) => reason) ?? [];
  return reasons.includes('ValidMetricFound') && !reasons.includes('TooManyReplicas');
}
const autoscaler = { decidedBy: 'controllers', alert: 'HorizontalPodAutoscaler api', isFixed: isAutoscaling } as const;

/** Makes a run overdue, so that the CronJob controller acts without waiting for the next minute. */
const anHourAgo = `${new Date(Date.now() - 3_600_000).toISOString().slice(0, 19)}Z`;
const overdue: Step = {
  target: 'CronJob $ns/api',
  status: { lastScheduleTime: anHourAgo, lastSuccessfulTime: anHourAgo },
};

/** Admission, rollouts, autoscalers and CronJobs. */
export const controllerScenarios: readonly Scenario[] = [
  {
    name: 'quota-blocks-scale-up',
    decidedBy: 'controllers',
    install: [deploy(), quota({ pods: '2' })],
    inject: [deploy({ replicas: 3 })],
  },
  {
    name: 'quota-too-small',
    decidedBy: 'controllers',
    install: [quota({ 'requests.memory': '100Mi' }), settle],
    inject: [deploy(), deploy({ name: 'web' })],
  },
  {
    name: 'quota-requires-requests',
    decidedBy: 'controllers',
    install: [deploy(), quota({ 'requests.memory': '4Gi' }), settle],
    inject: [withoutResources],
  },
  {
    name: 'limit-range-exceeded',
    decidedBy: 'controllers',
    install: [
      create('LimitRange $ns/containers', { spec: { limits: [{ type: 'Container', max: { memory: '512Mi' } }] } }),
    ],
    inject: [deploy({ memory: '1Gi' })],
  },
  {
    name: 'pod-security-violated',
    decidedBy: 'controllers',
    install: [enforce('baseline'), deploy()],
    inject: [deploy({ container: { securityContext: { privileged: true } } })],
  },
  {
    name: 'service-account-misspelled',
    decidedBy: 'controllers',
    install: [create('ServiceAccount $ns/api-runner')],
    inject: [deploy({ pod: { serviceAccountName: 'api-runer' } })],
    answer: 'api-runner',
    isFixed: (view) => view.get('Deployment', 'api')?.spec?.template.spec?.serviceAccountName === 'api-runner',
  },
  {
    name: 'priority-class-misspelled',
    decidedBy: 'controllers',
    install: [create('PriorityClass business-critical', { value: 1000 })],
    inject: [deploy({ pod: { priorityClassName: 'busines-critical' } })],
  },
  {
    name: 'runtime-class-unknown',
    decidedBy: 'controllers',
    install: [deploy()],
    inject: [deploy({ pod: { runtimeClassName: 'gvisor' } })],
  },
  {
    name: 'rollout-paused',
    decidedBy: 'controllers',
    install: [deploy()],
    inject: [deploy({ image: imageOf('api', '2.5.0'), spec: { paused: true } })],
  },
  {
    name: 'statefulset-keeps-broken-pod',
    decidedBy: 'controllers',
    install: [deploy({ kind: 'StatefulSet', replicas: 2 })],
    inject: [
      deploy({ kind: 'StatefulSet', replicas: 2, cpu: '500' }),
      settle,
      deploy({ kind: 'StatefulSet', replicas: 2, cpu: '500m' }),
    ],
  },
  { ...autoscaler, name: 'hpa-target-misspelled', install: [deploy()], inject: [autoscale('apis', 4)], answer: 'api' },
  {
    ...autoscaler,
    name: 'hpa-at-maximum',
    install: [deploy({ replicas: 2 })],
    inject: [autoscale('api', 2)],
    application: { millicores: 100 },
  },
  {
    ...autoscaler,
    name: 'hpa-without-requests',
    install: [withoutResources],
    inject: [autoscale('api', 4)],
    answer: '100m',
  },
  {
    name: 'cronjob-suspended',
    decidedBy: 'controllers',
    install: [deploy({ kind: 'CronJob', spec: { suspend: true } }), overdue],
    inject: [],
  },
  {
    name: 'cronjob-node-selector',
    decidedBy: 'controllers',
    inject: [
      deploy({
        kind: 'CronJob',
        spec: { concurrencyPolicy: 'Forbid' },
        pod: { nodeSelector: { 'kubernetes.io/os': 'Linux' } },
      }),
      overdue,
    ],
  },
];
