import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { nginxPrefix } from '../../../actions/objects/routes.ts';
import { mentionsHost } from '../../../evidence/cluster/network/address.ts';
import {
  findIngressControllerServices,
  getRouteBackends,
  getRouteHosts,
} from '../../../evidence/cluster/network/routes.ts';
import { listServicePods } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds, buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { parseLogEntries } from '../../../evidence/logs/entries.ts';
import { memoizeByState } from '../../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';
import { askInteger, askText, type Fix, type FixContext } from '../fix.ts';
import { findSubject } from '../fixes/objects.ts';

interface ErrorRule {
  fixes?: readonly Fix[];
  id: `ingress.${string}`;
  title: string;
  summary: string;
  pattern: RegExp;
  /** Fewer occurrences are treated as noise. */
  minOccurrences: number;
  recommend(name: string): string;
}

const protocolError =
  /upstream sent no valid HTTP\/[\d.]{1,3} header|SSL_do_handshake\(\) failed.{0,200} to upstream|HTTP request was sent to (?:an )?HTTPS/;

/** Sources: ingress-nginx 1.0 to 1.12, Traefik 2 and 3. */
const rules: readonly ErrorRule[] = [
  {
    id: 'ingress.protocol-mismatch',
    title: 'Ingress and backend use different protocols',
    summary: 'speaks another protocol than its backend',
    pattern: protocolError,
    minOccurrences: 3,
    recommend: (name) =>
      `Set the backend protocol of ${name} to HTTP, HTTPS, GRPC or GRPCS (backend-protocol annotation or Service scheme)`,
    fixes: [
      {
        action: 'ingress.set-proxy',
        derive: (context) => {
          const route = findSubject(context);
          const log = (route && findControllerErrors(context.cluster, route, protocolError)?.line.message) ?? '';
          const backends = new Set(route && getRouteBackends(route).map(({ service }) => service));
          // Only nginx reads the annotation, and it would also change backends that work.
          if (backends.size !== 1 || !log.includes('upstream')) return undefined;
          const current = readNginxSetting(context, 'backend-protocol')?.toUpperCase() ?? 'HTTP';
          if (current.endsWith('S') && /wrong version number|packet length too long/.test(log))
            return {
              params: { protocol: current.slice(0, -1) },
              source: 'state',
              reason: 'The backend answers the TLS handshake in plain text.',
            };
          if (current === 'HTTP' && /sent to (?:an )?HTTPS/.test(log))
            return {
              params: { protocol: 'HTTPS' },
              source: 'state',
              reason: 'The backend reports that it expects HTTPS.',
            };
          return {
            params: {},
            inputs: [askText('protocol', 'The protocol of the backend: HTTP, HTTPS, GRPC or GRPCS')],
            reason: `The backend does not speak ${current}.`,
          };
        },
      },
    ],
  },
  {
    id: 'ingress.response-headers-too-large',
    title: 'Response headers exceed the ingress controller buffer',
    summary: "fails because the headers of responses do not fit in the controller's buffer",
    pattern: /upstream sent too big header/,
    minOccurrences: 3,
    recommend: (name) => `Increase proxy-buffer-size on ${name}, or reduce the cookies that the application sets`,
    fixes: [
      {
        action: 'ingress.set-proxy',
        derive: (context) => {
          const current = readNginxSetting(context, 'proxy-buffer-size');
          if (current === undefined)
            return {
              params: { bufferKiB: 16 },
              source: 'estimate',
              reason: 'The response headers exceed the default buffer, which is 4k unless the controller overrides it.',
            };
          return {
            params: {},
            inputs: [askInteger('bufferKiB', 'The size of the largest response headers, in KiB')],
            reason: `The response headers exceed ${current}.`,
          };
        },
      },
    ],
  },
  {
    id: 'ingress.invalid-annotation',
    title: 'Ingress controller rejects an annotation',
    summary: 'has an annotation that its controller rejects',
    pattern:
      /\b(?:middleware|serversTransport|TLS options?|entryPoint)\b.{1,200} (?:does(?: not|n't) exist|not found|unknown)|could not be resolved \(3: |\bannotation\b.{0,200}\b(?:risky|invalid|not allowed|cannot be used)\b/i,
    minOccurrences: 1,
    recommend: (name) =>
      `Correct or remove the annotation of ${name} that the controller rejects, or create the resource that it refers to`,
  },
];

/** Causes for Ingress problems that appear only in the ingress controller's logs. */
export const ingressControllerErrorCauses: readonly Cause[] = rules.map((rule) => {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    kinds: ['Ingress'],
    requiredKinds: ['Service', 'Pod'],
    facts: {},
    fixes: rule.fixes,
    recommendations: ['ingress.set-backend'],
    detect(cluster, candidate) {
      const matches = findControllerErrors(cluster, candidate, rule.pattern);
      // A DNS error can be transient, whereas a configuration error is logged only once.
      const minOccurrences = /could not be resolved/.test(matches?.line.message ?? '') ? 3 : rule.minOccurrences;
      if (matches === undefined || matches.count < minOccurrences) return { is: 'healthy' };
      const { name } = candidate.metadata;
      return createFinding({
        view: candidate,
        confidence: 'confirmed',
        evidence: [
          {
            from: citeObject(candidate),
            message: `its controller recently logged this error ${matches.count} times`,
          },
          matches.line,
          ...listNamedAnnotations(matches.line.message, candidate).map((key) => ({
            from: citeObject(candidate),
            message: `has the annotation ${key}`,
          })),
        ],
        facts: {},
        recommendations: [{ id: 'ingress.set-backend', message: rule.recommend(name) }],
      });
    },
  });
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
    : { count: matches.length, line: { ...line, message: shortenAround(line.message, 300) } };
}

const recentSeconds = 1800;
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
      .filter(({ at }) => (ageSeconds(at, cluster.at) ?? 0) <= recentSeconds)
      .map(({ line }) => ({ from: citeObject(pod), message: line }));
  });

/** Lists the annotations of an Ingress that an error about annotations names, as `auth-url` or as `AuthUrl`. */
function listNamedAnnotations(line: string, { metadata }: KubeObject): string[] {
  const words = line.includes('annotation') ? line.toLowerCase().replaceAll('-', '').split(/\W+/) : [];
  return Object.keys(metadata.annotations ?? {}).filter(
    (key) => /\/.+-/.test(key) && words.includes(key.replace(/^.*\/|-/g, '')),
  );
}

function mentionsIngress(line: string, ingress: KubeObject): boolean {
  const { namespace, name } = ingress.metadata;
  const named = /\bingress[=: ]{1,2}"?([\w-]{1,63}\/[\w.-]{0,252}\w)/i.exec(line)?.[1];
  if (named !== undefined) return named === `${namespace}/${name}`;
  // Traefik router names combine the namespace, Ingress name and host.
  const hasHost = getRouteHosts(ingress).some(
    (host) => mentionsHost(line, host) || line.includes(`${namespace}-${name}-${host.replaceAll('.', '-')}`),
  );
  // An error about a value applies only to some of the Ingresses with that annotation.
  return hasHost || (!/\bvalue\b/.test(line) && listNamedAnnotations(line, ingress).length > 0);
}

const readNginxSetting = (context: FixContext, name: string): string | undefined =>
  findSubject(context)?.metadata.annotations?.[`${nginxPrefix}${name}`];
