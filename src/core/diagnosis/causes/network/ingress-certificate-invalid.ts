import * as z from 'zod';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findIngressControllerServices } from '../../../evidence/cluster/network/routes.ts';
import { listServicePods } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { listFailingRouteChecks } from '../../../evidence/cluster/probes/route-checks.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { parseLogEntries } from '../../../evidence/logs/entries.ts';
import { getObjectEvents, toEventEvidence } from '../../../evidence/state/events.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState, LogQuery } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

const toArray = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const filterStrings = (values: readonly unknown[]): string[] => values.filter((item) => typeof item === 'string');

/** Returns the names that identify the certificate in controller logs: its Secret and its hosts. */
const listTlsNames = ({ spec, metadata }: KubeObject): string[] =>
  toArray(asRecord(spec).tls).flatMap((tlsEntry) => {
    const { secretName, hosts } = asRecord(tlsEntry);
    return filterStrings([
      typeof secretName === 'string' ? `${metadata.namespace ?? ''}/${secretName}` : undefined,
      ...toArray(hosts),
    ]);
  });

const sampleControllerPods = (cluster: ClusterState, ingress: KubeObject): Pod[] =>
  findIngressControllerServices(cluster, ingress).flatMap((service) => {
    const selectedPods = listServicePods(cluster, service);
    return selectedPods.is === 'found' ? selectedPods.pods.slice(0, 2) : [];
  });

const buildLogQueries = (pod: Pod): LogQuery[] =>
  pod.spec.containers.map((container) => ({
    namespace: pod.metadata.namespace ?? '',
    pod: pod.metadata.name,
    container: container.name,
    previous: false,
  }));

const certificateKeyword = /certificate/i;
const failureKeywords =
  /expired|unable to|unknown|self[- ]signed|not trusted|does not match|not yet valid|not found|does not exist|no such|invalid|mismatch|not valid for|error/i;

/**
 * Detects an invalid Ingress certificate from checks, controller logs and cert-manager events. Secrets are never read.
 */
export const ingressCertificateInvalid = defineCause({
  id: 'ingress.certificate-invalid',
  title: 'Ingress certificate is missing, expired or issued for another host',
  summary: 'has a certificate that is missing, expired or issued for another host',
  kinds: ['Ingress'],
  requiredKinds: ['Service', 'Pod'],
  facts: { expired: z.boolean() },
  recommendations: ['secret.rotate'],
  followUpQueries: (cluster, candidate) =>
    listTlsNames(candidate).length === 0
      ? []
      : sampleControllerPods(cluster, candidate)
          .slice(0, 1)
          .flatMap(buildLogQueries)
          .map((query) => ({ verb: 'logs', ...query })),
  detect(cluster, candidate) {
    const names = listTlsNames(candidate);
    const error =
      findFailedTlsCheck(cluster, candidate) ??
      (names.length === 0
        ? undefined
        : (findControllerError(cluster, candidate, names) ?? findIssuerWarning(cluster, candidate)));
    if (error === undefined) return { is: 'healthy' };
    const isExpired = /expired/i.test(error.message);
    const { name } = candidate.metadata;
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(candidate), message: `serves TLS for ${names.join(', ') || 'no host'}` }, error],
      facts: { expired: isExpired },
      recommendations: [
        {
          id: 'secret.rotate',
          message: `${isExpired ? 'Renew' : 'Issue'} the certificate for ${name} (${names[0] ?? 'none configured'}) and check why its issuer failed to do so`,
        },
      ],
    });
  },
});

function findFailedTlsCheck(cluster: ClusterState, ingress: KubeObject): Evidence | undefined {
  const failed = listFailingRouteChecks(cluster, ingress).find(
    ({ message = '' }) => certificateKeyword.test(message) && failureKeywords.test(message),
  );
  return failed && toCheckEvidence(failed);
}

const recentSeconds = 3600;
/** Controllers log certificate errors only on a change, which may have been hours ago. */
const maxLogAgeSeconds = 86_400;
/** Finds a recent cert-manager warning event. The Certificate has the same name as its Secret. */
function findIssuerWarning(cluster: ClusterState, { spec, metadata: { namespace } }: KubeObject): Evidence | undefined {
  const secrets = filterStrings(toArray(asRecord(spec).tls).map((tlsEntry) => asRecord(tlsEntry).secretName));
  for (const name of secrets) {
    const result = getObjectEvents(cluster, {
      kind: 'Certificate',
      metadata: { name, ...(namespace && { namespace }) },
    });
    const latest = result.is === 'found' ? result.events.at(-1) : undefined;
    if (latest?.type === 'Warning' && (ageSeconds(latest.last, cluster.at) ?? 0) < recentSeconds)
      return toEventEvidence(latest);
  }
  return undefined;
}

/** Requires a keyword, because `namespace/name` alone could refer to the Ingress. */
const mentionsCertificate = (line: string, name: string): boolean =>
  certificateKeyword.test(line) || (name.includes('/') && /secret/i.test(line));

/** Uses only the last line about the certificate, because it may have been fixed after an earlier error. */
function findControllerError(
  cluster: ClusterState,
  ingress: KubeObject,
  names: readonly string[],
): Evidence | undefined {
  for (const pod of sampleControllerPods(cluster, ingress)) {
    for (const query of buildLogQueries(pod)) {
      const log = cluster.logs(query);
      const line =
        log.is === 'found'
          ? log.text
              .split('\n')
              .findLast((logLine) => names.some((name) => logLine.includes(name) && mentionsCertificate(logLine, name)))
          : undefined;
      const loggedAt = line === undefined ? undefined : parseLogEntries(line, cluster.at)[0]?.at;
      if (
        line !== undefined &&
        failureKeywords.test(line) &&
        (ageSeconds(loggedAt, cluster.at) ?? 0) < maxLogAgeSeconds
      )
        return { from: citeObject(pod), message: shortenAround(line.trim(), 300) };
    }
  }
  return undefined;
}
