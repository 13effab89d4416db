import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { memoizeByState } from '../../model/cluster-state/list-cache.ts';
import { createFinding, type Evidence, formatObjectRef, formatPodRef } from '../../model/finding.ts';
import { parseLogEntries } from '../../model/logs/entries.ts';
import { mentionsHost } from '../../model/network/address.ts';
import { findIngressControllerServices, getRouteHosts } from '../../model/network/routes.ts';
import { listServicePods } from '../../model/network/services.ts';
import { ageSeconds, buildLogQueries } from '../../model/pods/pod-state.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';

interface ErrorRule {
  id: `ingress.${string}`;
  title: string;
  modes: readonly number[];
  pattern: RegExp;
  /** Fewer occurrences are treated as noise. */
  minOccurrences: number;
  recommend(name: string): string;
}

/** Sources: ingress-nginx 1.0 to 1.12, Traefik 2 and 3. */
const rules: readonly ErrorRule[] = [
  {
    id: 'ingress.protocol-mismatch',
    title: 'Ingress and backend use different protocols',
    modes: [101, 48],
    pattern:
      /upstream sent no valid HTTP\/[\d.]{1,3} header|SSL_do_handshake\(\) failed.{0,200} to upstream|HTTP request was sent to (?:an )?HTTPS/,
    minOccurrences: 3,
    recommend: (name) =>
      `Set the backend protocol of ${name} to HTTP, HTTPS, GRPC or GRPCS (backend-protocol annotation or Service scheme)`,
  },
  {
    id: 'ingress.response-headers-too-large',
    title: 'Response headers exceed the ingress controller buffer',
    modes: [48],
    pattern: /upstream sent too big header/,
    minOccurrences: 3,
    recommend: (name) => `Increase proxy-buffer-size on ${name}, or reduce the cookies that the application sets`,
  },
  {
    id: 'ingress.invalid-annotation',
    title: 'Ingress annotation refers to a resource that does not exist',
    modes: [48],
    pattern:
      /\b(?:middleware|serversTransport|TLS options?|entryPoint)\b.{1,200} (?:does(?: not|n't) exist|not found|unknown)|could not be resolved \(3: /i,
    minOccurrences: 1,
    recommend: (name) => `Create the resource in the controller error, or remove it from the annotations of ${name}`,
  },
];

/** Analyzers for Ingress problems that appear only in the ingress controller's logs. */
export const ingressControllerErrorAnalyzers: readonly Analyzer[] = rules.map((rule) => {
  const analyzer: Analyzer = {
    id: rule.id,
    title: rule.title,
    version: 1,
    failureModes: rule.modes,
    kinds: ['Ingress'],
    requiredKinds: ['Service', 'Pod'],
    recommendations: ['ingress.set-backend'],
    analyze(cluster, candidate) {
      const matches = findControllerErrors(cluster, candidate, rule.pattern);
      // A DNS error can be transient, whereas a configuration error is logged only once.
      const minOccurrences = /could not be resolved/.test(matches?.line.message ?? '') ? 3 : rule.minOccurrences;
      if (matches === undefined || matches.count < minOccurrences) return { is: 'healthy' };
      const { name } = candidate.metadata;
      return createFinding(analyzer, cluster, {
        view: candidate,
        confidence: 0.88,
        evidence: [
          {
            from: formatObjectRef(candidate),
            message: `its controller recently logged this error ${matches.count} times`,
          },
          matches.line,
        ],
        facts: {},
        recommendations: [{ id: 'ingress.set-backend', message: rule.recommend(name) }],
      });
    },
  };
  return analyzer;
});

function findControllerErrors(
  cluster: ClusterState,
  ingress: KubeObject,
  pattern: RegExp,
): { count: number; line: Evidence } | undefined {
  const matches = findIngressControllerServices(cluster, ingress)
    .flatMap((service) => {
      const selectedPods = listServicePods(cluster, service);
      return selectedPods.is === 'found' ? selectedPods.pods : [];
    })
    .flatMap((pod) => getErrorLines(cluster, pod))
    .filter(({ message }) => pattern.test(message) && mentionsIngress(message, ingress));
  const line = matches.at(-1);
  return line === undefined
    ? undefined
    : { count: matches.length, line: { ...line, message: line.message.slice(0, 300) } };
}

const RECENT_SECONDS = 1800;
const anyRulePattern = new RegExp(rules.map(({ pattern }) => pattern.source).join('|'), 'i');
/** Cached per pod, because one controller can serve hundreds of Ingresses. */
const getErrorLines = memoizeByState((cluster, pod: Pod) =>
  cluster.hasLogQuery(pod.metadata) ? readErrorLines(cluster, pod) : [],
);

const readErrorLines = (cluster: ClusterState, pod: Pod): Evidence[] =>
  buildLogQueries(pod, true).flatMap((query) => {
    const log = cluster.logs(query);
    const lines = log.is === 'found' ? log.text.split('\n').filter((line) => anyRulePattern.test(line)) : [];
    return parseLogEntries(lines.join('\n'), cluster.at)
      .filter(({ at }) => (ageSeconds(at, cluster.at) ?? 0) <= RECENT_SECONDS)
      .map(({ line }) => ({ from: formatPodRef(pod), message: line }));
  });

/** Traefik router names combine the namespace, Ingress name and host. */
const mentionsIngress = (line: string, ingress: KubeObject): boolean =>
  getRouteHosts(ingress).some((host) => {
    const { namespace, name } = ingress.metadata;
    return mentionsHost(line, host) || line.includes(`${namespace}-${name}-${host.replaceAll('.', '-')}`);
  });
