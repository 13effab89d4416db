// Changes after which a Service no longer reaches the pods behind it.
import { type PodTemplate, Service } from '../../../../contracts/kubernetes/core.ts';
import { matchesServiceSelector } from '../../../evidence/cluster/network/services.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import { listKnown } from '../../edit.ts';
import { listActivePods, type ObjectChange, type PlanEffect, type WorkloadChange } from '../effect.ts';
import { adviseAgainst, type Objection, type SafetyRule, warn } from '../rule.ts';

type Port = string | number;

const isSelected = (service: Service, { metadata }: PodTemplate): boolean =>
  matchesServiceSelector(service, { labels: metadata?.labels ?? {} });
const listTargetPorts = ({ spec }: Service): Port[] =>
  (spec.ports ?? []).map(({ port, targetPort }) => targetPort ?? port);
const declaresPort = ({ spec }: PodTemplate, port: Port): boolean =>
  spec.containers.some(({ ports }) =>
    ports?.some(({ name, containerPort }) => name === port || containerPort === port),
  );
const probesPort = ({ spec }: PodTemplate, port: Port): boolean =>
  spec.containers.some(({ readinessProbe: probe }) => (probe?.httpGet ?? probe?.tcpSocket)?.port === port);

/** A pod without a named port is left out of the endpoints. A numbered port need not be declared. */
const isEndpoint = (service: Service, pod: PodTemplate): boolean =>
  isSelected(service, pod) &&
  listTargetPorts(service).every((port) => typeof port === 'number' || declaresPort(pod, port));

function checkService({ cluster }: PlanEffect, change: ObjectChange): Objection[] {
  const [before, after] = [change.before, change.after].map((object) => Service.safeParse(object).data);
  if (change.before.kind !== 'Service' || before === undefined || after === undefined) return [];
  const { name, namespace } = before.metadata;
  const ready = listActivePods(cluster, namespace).filter(isReady);
  const serving = ready.filter((pod) => isEndpoint(before, pod));
  const dropped = serving.filter((pod) => !isEndpoint(after, pod));
  if (dropped.length === 0) return [];
  return ready.some((pod) => isEndpoint(after, pod))
    ? warn(`Service ${name} stops sending traffic to ${dropped.length} of its ${serving.length} ready pods`)
    : adviseAgainst(`Service ${name} has ${serving.length} ready pods now, and would have none`);
}

/** While a rollout is stuck, the old pods hide that the new template does not match the Service. */
function checkRollout({ cluster, getAfter }: PlanEffect, { name, after, replaced }: WorkloadChange): Objection[] {
  const { template } = after.spec;
  const { namespace } = after.metadata;
  return parseServices(listKnown(cluster, 'Service', namespace)).valid.flatMap((service) => {
    const pod = replaced.find((item) => isReady(item) && isEndpoint(service, item));
    if (pod === undefined) return [];
    const found = getAfter({ kind: 'Service', namespace, name: service.metadata.name });
    const next = (found.is === 'found' && Service.safeParse(found.object).data) || service;
    const subject = `the ready pods of ${name} would be replaced by pods`;
    if (!isSelected(next, template))
      return adviseAgainst(`${subject} that Service ${next.metadata.name} does not select`);
    return listTargetPorts(next)
      .filter((port) => declaresPort(pod, port) && !declaresPort(template, port))
      .flatMap((port) => {
        // A probe that has left the port shows that the process has left it too.
        const isGone = typeof port === 'string' || (probesPort(pod, port) && !probesPort(template, port));
        return (isGone ? adviseAgainst : warn)(
          `${subject} without port ${port}, which Service ${next.metadata.name} uses`,
        );
      });
  });
}

/** Refuses a change that leaves a Service without the endpoints that it has now. */
export const endpoints: SafetyRule = {
  id: 'endpoints',
  check: (effect) => [
    ...effect.objects.flatMap((change) => checkService(effect, change)),
    ...effect.workloads.flatMap((change) => checkRollout(effect, change)),
  ],
};
