// Stands in for DNS, kube-proxy and the network plugin. It shares no code with Mendgate's own model of them.
import type { V1LabelSelector, V1NetworkPolicyPeer, V1NetworkPolicyPort, V1Pod } from '@kubernetes/client-node';
import type { NamespaceView } from './cluster-cache.ts';

/** The port on which every simulated application listens. */
export const appPort = 8080;

const dnsPod: V1Pod = { metadata: { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } } };

/** Returns the error that a Go client in `client` would get from a URL, or undefined if every request succeeds. */
export function findConnectionError(view: NamespaceView, client: V1Pod, url: string): string | undefined {
  const { hostname = '', port: urlPort } = URL.parse(url) ?? {};
  const port = Number(urlPort || 80);
  if (!isAllowed(view, 'Egress', client, dnsPod, { port: 53, protocol: 'UDP' }))
    return `dial tcp: lookup ${hostname} on 10.96.0.10:53: read udp {ip}:41877->10.96.0.10:53: i/o timeout`;
  const resolve = (host: string) => {
    const [name, namespace = client.metadata?.namespace] = host.split('.');
    return namespace === client.metadata?.namespace ? view.get('Service', name) : undefined;
  };
  const service = resolve(resolve(hostname)?.spec?.externalName ?? hostname);
  if (service === undefined) return `dial tcp: lookup ${hostname} on 10.96.0.10:53: no such host`;
  const { clusterIP, ports, internalTrafficPolicy } = service.spec ?? {};
  const dial = `dial tcp ${clusterIP === 'None' ? hostname : clusterIP}:${port}`;
  if (!ports?.some((item) => item.port === port)) return `${dial}: i/o timeout`;
  const backends = listBackends(view, service.metadata?.name).filter(
    (pod) => internalTrafficPolicy !== 'Local' || pod.spec?.nodeName === client.spec?.nodeName,
  );
  const isForeign = (pod: V1Pod) => pod.spec?.containers[0]?.name !== service.metadata?.name;
  if (backends.length === 0 || backends.some(isForeign)) return `${dial}: connect: connection refused`;
  const target = { port: appPort, protocol: 'TCP' };
  const isReachable = (pod: V1Pod) =>
    isAllowed(view, 'Egress', client, pod, target) && isAllowed(view, 'Ingress', pod, client, target);
  return backends.every(isReachable) ? undefined : `${dial}: i/o timeout`;
}

/** Lists the ready pods that the real EndpointSlice controller put behind a Service, on the port they listen on. */
function listBackends(view: NamespaceView, service: string | undefined): V1Pod[] {
  return view
    .list('EndpointSlice')
    .filter((slice) => slice.metadata?.labels?.['kubernetes.io/service-name'] === service)
    .filter((slice) => slice.ports?.some(({ port }) => port === appPort))
    .flatMap((slice) => slice.endpoints ?? [])
    .filter((endpoint) => endpoint.conditions?.ready)
    .flatMap((endpoint) => view.get('Pod', endpoint.targetRef?.name) ?? []);
}

type Rule = { from?: V1NetworkPolicyPeer[]; to?: V1NetworkPolicyPeer[]; ports?: V1NetworkPolicyPort[] };

function isAllowed(
  view: NamespaceView,
  direction: 'Ingress' | 'Egress',
  pod: V1Pod,
  other: V1Pod,
  target: { port: number; protocol: string },
): boolean {
  const policies = view
    .list('NetworkPolicy')
    .filter(({ spec }) => spec?.policyTypes?.includes(direction) && isSelected(spec.podSelector, pod.metadata?.labels));
  const { namespace = '', labels } = other.metadata ?? {};
  const isPeer = ({ ipBlock, namespaceSelector, podSelector }: V1NetworkPolicyPeer) => {
    const isInNamespace = namespaceSelector
      ? isSelected(namespaceSelector, { 'kubernetes.io/metadata.name': namespace })
      : namespace === pod.metadata?.namespace;
    return ipBlock === undefined && isInNamespace && isSelected(podSelector, labels);
  };
  const isPort = ({ port = target.port, protocol }: V1NetworkPolicyPort) =>
    (port === 'http' ? appPort : port) === target.port && protocol === target.protocol;
  const rules = policies.flatMap(({ spec }): Rule[] => (direction === 'Ingress' ? spec?.ingress : spec?.egress) ?? []);
  const isMatch = ({ from, to, ports }: Rule) => ((from ?? to)?.some(isPeer) ?? true) && (ports?.some(isPort) ?? true);
  return policies.length === 0 || rules.some(isMatch);
}

/** Expressions are not simulated and select nothing. */
const isSelected = (selector: V1LabelSelector = {}, labels: Record<string, string> = {}): boolean =>
  selector.matchExpressions === undefined &&
  Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value);
