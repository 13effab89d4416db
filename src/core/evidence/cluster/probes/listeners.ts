import type { ClusterState } from '../../types.ts';
import { buildLogQueries, type PodContainer } from '../pods/pod-state.ts';
import { resolvePort } from './container-probes.ts';

/** Common server startup messages that include a port. */
const listenMessage =
  /\b(?:listen(?:ing|s)?|serving|bound|accepting connections|server (?:is )?(?:running|started|ready|up)|started (?:server|service|http)|started on|running on|tomcat (?:started|initialized))\b[^\n]{0,120}?(?:\bport\(?s?\)?\W{0,4}|:)(\d{2,5})\b(?![.:]\d)/gi;

/** Extracts the unique ports (80 and above) that a log reports listening on. */
export function parseListenPorts(log: string): number[] {
  const ports = new Set<number>();
  // The end of the log covers the most recent start.
  for (const match of log.slice(-200_000).matchAll(listenMessage)) {
    const port = Number(match[1]);
    if (port >= 80 && port <= 65535) ports.add(port);
  }
  return [...ports];
}

/** Whether the log shows the port bound to loopback only, which makes it unreachable from outside the pod. */
export function isLoopbackOnly(log: string, port: number): boolean {
  const hosts = [
    ...log.slice(-200_000).matchAll(new RegExp(`(\\S{0,40}):${RegExp.escape(String(port))}(?!\\d)`, 'g')),
  ].map(([, host = '']) => host);
  const loopbackHosts = hosts.filter((host) => /(?:^|[/[("'])(?:localhost|127\.0\.0\.1|::1)\]?$/.test(host));
  return loopbackHosts.length > 0 && !hosts.some((host) => /(?:^|[/[("'])(?:0\.0\.0\.0|::|\*|)\]?$/.test(host));
}

const conventionalTlsPort = /^(?:https|tls|\d?443|[689]443)/i;
/** Errors logged by Go, nginx, Netty, the JDK, OpenSSL and rustls for a plaintext request to a TLS port. */
const plaintextRequestError =
  /HTTP request (?:was sent )?to (?:an? )?HTTPS|not an SSL\/TLS record|first record does not look like a TLS handshake|Unrecognized SSL message, plaintext|\bHTTP_REQUEST\]|:http request\b|InvalidContentType/i;

/** Whether a container serves TLS on a port, based on the port's name or number and the container's logs. */
export function servesTls(cluster: ClusterState, { pod, spec }: PodContainer, port: number | string): boolean {
  if (conventionalTlsPort.test(String(port))) return true;
  const tlsListenMessage = new RegExp(
    `\\b(?:https|tls|ssl)\\b.{0,80}\\b${RegExp.escape(String(resolvePort(spec, port) ?? '\0'))}\\b`,
    'i',
  );
  return buildLogQueries(pod)
    .filter(({ container }) => container === spec.name)
    .some((query) => {
      const log = cluster.logs(query);
      return log.is === 'found' && (plaintextRequestError.test(log.text) || tlsListenMessage.test(log.text));
    });
}
