import type { Container, Deployment, PodTemplate, Service } from '../../contracts/kubernetes/core.ts';
import { parseQuantity, unitQuantity } from '../../shared/kubernetes/quantity.ts';

const binarySuffixes = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** Normalizes binary quantities as the API server does (`1024Mi` to `1Gi`). Other units are unchanged. */
function canonicalizeQuantity(value: string | number): string {
  const text = String(value);
  const quantity = parseQuantity(text);
  if (!text.endsWith('i') || quantity === undefined || quantity % unitQuantity !== 0n || quantity <= 0n) return text;
  let exponent = 0;
  let amount = quantity / unitQuantity;
  while (exponent < binarySuffixes.length - 1 && amount % 1024n === 0n) {
    amount /= 1024n;
    exponent += 1;
  }
  return `${amount}${binarySuffixes[exponent]}`;
}

/** Returns a copy of a Deployment with the Kubernetes 1.36 API defaults applied. */
export function applyDeploymentDefaults(deployment: Deployment): Deployment {
  const object = structuredClone(deployment);
  const { spec } = object;
  const strategy = (spec.strategy ?? {}) as { type?: string; rollingUpdate?: Record<string, unknown> };
  const type = strategy.type ?? 'RollingUpdate';
  spec.replicas ??= 1;
  spec.strategy =
    type === 'RollingUpdate'
      ? { type, rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%', ...strategy.rollingUpdate } }
      : { ...strategy, type };
  spec.revisionHistoryLimit ??= 10;
  spec.progressDeadlineSeconds ??= 600;
  spec.template = applyTemplateDefaults(spec.template);
  return object;
}

/** Returns a copy of a pod template with API defaults applied. */
export function applyTemplateDefaults(template: PodTemplate): PodTemplate {
  const { spec } = template;
  return {
    ...template,
    spec: {
      restartPolicy: 'Always',
      terminationGracePeriodSeconds: 30,
      dnsPolicy: 'ClusterFirst',
      securityContext: {},
      schedulerName: 'default-scheduler',
      ...spec,
      containers: spec.containers.map(applyContainerDefaults),
    },
  };
}

const probes = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const;

function applyContainerDefaults(container: Container): Container {
  const image = container.image ?? '';
  const latest = /:latest$/.test(image) || !/[:@][^/]*$/.test(image);
  const result: Container = {
    resources: {},
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
    imagePullPolicy: latest ? 'Always' : 'IfNotPresent',
    ...structuredClone(container),
  };
  // The API server omits empty lists.
  for (const name of ['command', 'args', 'env', 'envFrom', 'ports'] as const)
    if (Array.isArray(result[name]) && result[name].length === 0) delete result[name];
  if (result.ports) result.ports = result.ports.map((port) => ({ protocol: 'TCP', ...port }));
  for (const kind of ['limits', 'requests'] as const) {
    const amounts = result.resources?.[kind];
    if (result.resources && amounts)
      result.resources[kind] = Object.fromEntries(
        Object.entries(amounts).map(([name, amount]) => [name, canonicalizeQuantity(amount)]),
      );
  }
  for (const name of probes) {
    const probe = result[name];
    if (probe === undefined) continue;
    const httpGet = probe.httpGet && { path: '/', scheme: 'HTTP', ...probe.httpGet };
    const timing = { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 };
    result[name] = { ...timing, ...probe, ...(httpGet && { httpGet }) };
  }
  return result;
}

/** Returns a copy of a Service with API defaults applied. */
export function applyServiceDefaults(service: Service): Service {
  const object = structuredClone(service);
  object.spec.type ??= 'ClusterIP';
  object.spec.sessionAffinity ??= 'None';
  object.spec.ports = (object.spec.ports ?? []).map((port) => ({ protocol: 'TCP', targetPort: port.port, ...port }));
  return object;
}
