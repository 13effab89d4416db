// Runs DNS, TCP and TLS probes on configured addresses. They send no request.

import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { DiagnosisSettings } from '../../../contracts/config/settings.ts';
import type { AddressCheck } from '../../../contracts/diagnosis/address-check.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { CertificateObservation } from '../../../contracts/probes/observations.ts';
import { normalizeLine } from '../../../text/text.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { mentionsHost } from '../../evidence/cluster/network/address.ts';
import { type CheckableAddress, listCheckableAddresses } from '../../evidence/graph/address-checks.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { maskText } from '../../platform/common/masking.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { AddressProber } from '../../platform/ports/probes.ts';
import { classifyError } from '../causes/services/causes.ts';

type Outcome = Pick<AddressCheck, 'result' | 'stage' | 'message'>;

const timeoutSeconds = 2;
/** Bounds the search of the logs. */
const maxCandidates = 50;

/** Returns how many addresses one collection or investigation may check. */
export const getAddressCheckLimit = ({ maxAddressChecks = 6 }: DiagnosisSettings): number => maxAddressChecks;

/**
 * Checks the addresses that some workloads are configured to call, all at once. Logs only decide which come first.
 *
 * @returns The same record if there is nothing to check, or if the cluster has no address prober.
 */
export async function addAddressChecks(
  { cluster: { addressProber }, settings }: { cluster: Pick<Cluster, 'addressProber'>; settings: DiagnosisSettings },
  record: ClusterStateRecord,
  { cluster, workloads }: { cluster: ClusterState; workloads: readonly KubeObject[] },
): Promise<ClusterStateRecord> {
  if (addressProber === undefined) return record;
  const candidates = listCheckableAddresses(cluster, workloads).slice(0, maxCandidates);
  const logged = candidates.filter(({ host }) =>
    record.reads.some(({ result }) => result.is === 'text' && mentionsHost(result.text, host)),
  );
  const addresses = [...new Set([...logged, ...candidates])].slice(0, getAddressCheckLimit(settings));
  const addressChecks = await Promise.all(addresses.map((address) => checkAddress(addressProber, address, record.at)));
  return addressChecks.length === 0 ? record : { ...record, addressChecks };
}

/** Checks one address with one connection. It does not throw. */
export async function checkAddress(
  prober: AddressProber,
  address: CheckableAddress,
  at: Instant,
): Promise<AddressCheck> {
  const { namespace, host, port, connectTo } = address;
  const { message, ...outcome } = await probe(prober, address, at).catch((error) => evaluateError(error, address));
  const route = connectTo === host ? '' : ` (at ${connectTo})`;
  return {
    namespace,
    host,
    ...(port !== undefined && { port }),
    origin: prober.origin,
    ...outcome,
    message: normalizeLine(maskText(message + route), 600),
  };
}

async function probe(prober: AddressProber, address: CheckableAddress, at: Instant): Promise<Outcome> {
  const { connectTo: host, host: serverName, port } = address;
  if (port === undefined) {
    await prober.resolve({ type: 'dns', host }, timeoutSeconds);
    return { result: 'inconclusive', stage: 'dns', message: 'the name resolves, but its port is not known' };
  }
  if (address.usesTls) {
    const certificate = await prober.readCertificate({ type: 'tls', host, port, serverName }, timeoutSeconds);
    return evaluateCertificate(certificate, address, at);
  }
  await prober.connect({ type: 'tcp', host, port }, timeoutSeconds);
  return { result: 'works', message: 'the port accepts connections' };
}

function evaluateCertificate(
  { subject, expiresAt, matchesName, problem }: CertificateObservation,
  { host, isAmbiguous }: CheckableAddress,
  at: Instant,
): Outcome {
  const isExpired = expiresAt < at;
  const expiry = `${isExpired ? 'expired' : 'expires'} at ${formatUtcMinute(expiresAt)}`;
  const message = `the certificate "${normalizeLine(subject, 200)}" ${expiry}`;
  if (!matchesName)
    return {
      result: isAmbiguous ? 'inconclusive' : 'fails',
      stage: 'tls',
      message: `${message}, and is not for ${host}`,
    };
  if (isExpired) return { result: 'fails', stage: 'tls', message };
  if (problem === undefined) return { result: 'works', message };
  return {
    result: 'inconclusive',
    stage: 'tls',
    message: `${message}. It is not trusted there (${problem}), but the pod may trust other authorities`,
  };
}

function evaluateError(error: Error & { code?: unknown }, { isAmbiguous }: CheckableAddress): Outcome {
  if (error instanceof MendgateError) return { result: 'inconclusive', message: `not run: ${error.message}` };
  const code = String(error.code);
  const cause = classifyError(code);
  // A refusal is an answer from the server's own address.
  if (cause === 'probe.connection-refused' && !isAmbiguous)
    return { result: 'fails', stage: 'tcp', message: 'the connection is refused' };
  const stage = cause === 'probe.dns-failed' ? 'dns' : cause === 'probe.tls-failed' ? 'tls' : 'tcp';
  const failure = { dns: 'the name does not resolve', tcp: 'no connection', tls: 'the TLS handshake fails' }[stage];
  return { result: 'inconclusive', stage, message: `${failure} (${code}), which may be different in the pod` };
}
