import * as z from 'zod';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { hashParts } from './identifiers.ts';
import type { Scenario } from './scenarios.ts';

/**
 * Builds the Alertmanager webhook payload (version 4) for a scenario, with the text of `Kube` alerts from kubernetes-mixin.
 *
 * @returns Undefined if the scenario has no alert.
 */
export function buildAlertmanagerPayload(scenario: Scenario, pods: readonly string[], at: Instant): object | undefined {
  const { namespace, alert } = scenario;
  if (alert === undefined) return undefined;
  const { alertname, workload } = alert;
  const common = { alertname, cluster: 'demo', namespace, severity: 'critical', prometheus: 'monitoring/k8s' };
  const isPodAlert = alertname === 'KubePodCrashLooping';
  const isFromMixin = alertname.startsWith('Kube');
  const targets = isPodAlert
    ? pods.map((pod) => ({
        labels: { container: 'app', pod, reason: 'CrashLoopBackOff' },
        subject: `Pod ${namespace}/${pod} (app)`,
      }))
    : [
        {
          labels: { deployment: workload },
          subject: `${isFromMixin ? 'Rollout of deployment' : 'Deployment'} ${namespace}/${workload}`,
        },
      ];
  const annotations = {
    ...(isFromMixin && {
      runbook_url: `https://runbooks.prometheus-operator.dev/runbooks/kubernetes/${alertname.toLowerCase()}`,
    }),
    summary: alert.summary,
  };
  const startsAt = addSeconds(at, -alert.secondsAgo);
  const alerts = targets.map(({ labels, subject }) => ({
    status: 'firing',
    labels: { ...common, ...labels },
    annotations: { ...annotations, description: `${subject} ${alert.description}` },
    startsAt,
    endsAt: '0001-01-01T00:00:00Z',
    generatorURL: `http://prometheus.demo.example/graph?g0.expr=${alertname}`,
    fingerprint: hashParts(JSON.stringify({ ...common, ...labels })).slice(0, 16),
  }));
  const [singleAlert] = alerts.length === 1 ? alerts : [];
  return {
    version: '4',
    groupKey: `{}:{alertname="${alertname}", namespace="${namespace}"}`,
    truncatedAlerts: 0,
    status: 'firing',
    receiver: 'mendgate',
    groupLabels: { alertname, namespace },
    commonLabels: singleAlert?.labels ?? {
      ...common,
      ...(isPodAlert && { container: 'app', reason: 'CrashLoopBackOff' }),
    },
    commonAnnotations: singleAlert?.annotations ?? annotations,
    externalURL: 'http://alertmanager.demo.example',
    alerts,
  };
}

const FiringPayload = z.looseObject({ alerts: z.array(z.looseObject({})) });

/** Builds the payload that Alertmanager sends when the alerts of a firing payload end. */
export function resolvePayload(firing: unknown, endsAt: Instant): object {
  const { alerts, ...group } = FiringPayload.parse(firing);
  return { ...group, status: 'resolved', alerts: alerts.map((alert) => ({ ...alert, status: 'resolved', endsAt })) };
}
