import { formatQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { RecommendedActionId } from '../../../contracts/diagnosis/recommended-actions.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { parsePods } from '../../model/cluster-state/parse.ts';
import { createFinding, type Evidence, formatPodRef } from '../../model/finding.ts';
import { findRecentLogLines } from '../../model/logs/search.ts';
import { isDaemonOrStaticPod } from '../../model/nodes/node-pods.ts';
import { buildLogQueries } from '../../model/pods/pod-state.ts';
import type { ClusterState } from '../../model/types.ts';
import { forWorkload, type WorkloadView } from '../../model/workloads/workload-view.ts';
import { type Cause, type Detected, defineCause } from '../cause.ts';
import { isControlPlanePod } from './components.ts';

interface ErrorRule {
  id: string;
  title: string;
  /** Selects the pods whose logs are searched. */
  podName: RegExp;
  pattern: RegExp;
  recommendation: { id: RecommendedActionId; message: string };
  /** How often a ready pod must log the error within 30 minutes. */
  minOccurrences?: number;
}

/** Sources: messages of etcd 3.4 to 3.6, of kube-apiserver, and of Go's x509 package. */
const rules: readonly ErrorRule[] = [
  {
    id: 'etcd.out-of-space',
    title: 'etcd exceeded its storage quota and rejects writes',
    podName: /^(?:etcd|kube-apiserver)/,
    pattern: /database space exceeded|alarm:NOSPACE|"alarm":"NOSPACE"/,
    minOccurrences: 2,
    recommendation: {
      id: 'escalate',
      message: 'Compact and defragment each etcd member, then run: etcdctl alarm disarm',
    },
  },
  {
    id: 'control-plane.certificate-expired',
    title: 'Control plane certificate has expired',
    podName: /^(?:etcd|kube-)/,
    pattern: /certificate has expired|certificate is not yet valid/,
    recommendation: {
      id: 'secret.rotate',
      message: 'Renew the control plane certificates (kubeadm certs renew all), then restart the control plane pods',
    },
  },
  {
    id: 'etcd.no-leader',
    title: 'etcd member has no leader',
    podName: /^etcd/,
    pattern: /etcdserver: no leader|lost leader|is starting a new election|prober detected unhealthy status/,
    recommendation: {
      id: 'escalate',
      message: 'Check the other etcd members and the network between them. A majority must be running',
    },
  },
  {
    id: 'api-server.etcd-unreachable',
    title: 'API server cannot reach etcd',
    podName: /^kube-apiserver/,
    pattern:
      /:2379\b[^\n]{0,200}(?:connection refused|deadline exceeded|i\/o timeout)|(?:connection refused|deadline exceeded)[^\n]{0,200}:2379\b/,
    recommendation: { id: 'escalate', message: 'Check the container, logs and disk of etcd on the same node' },
  },
];

/**
 * Causes for known errors in the logs of static control plane pods. For an unhealthy pod, the first matching rule
 * wins.
 */
export const componentErrorCauses: readonly Cause[] = rules.map((rule) => {
  const { id, title, recommendation } = rule;
  return defineCause({
    id,
    title,
    kinds: ['Pod'],
    requiredKinds: ['Pod', 'Event'],
    facts: {},
    recommendations: [recommendation.id],
    detect: forWorkload((cluster, view) => {
      const [problem] = view.problems;
      if (problem === undefined) return analyzeReadyPod(cluster, view);
      if (!isDaemonOrStaticPod(problem.pod)) return { is: 'healthy' };
      const match = findFirstMatch(cluster, problem.pod.metadata.name, rule, buildLogQueries(problem.pod));
      if (match?.rule !== rule) return { is: 'healthy' };
      return createFinding({
        view,
        confidence: 0.88,
        evidence: [match.line, { from: formatPodRef(problem.pod), message: problem.message }],
        facts: {},
        recommendations: [recommendation],
        pods: [problem.pod],
        causedBy: id === 'api-server.etcd-unreachable' ? listEtcdPods(cluster, problem.pod.spec.nodeName) : [],
      });
    }),
  });

  /** A full etcd or an API server that rejects all clients can stay ready, so repeated errors count too. */
  function analyzeReadyPod(cluster: ClusterState, { pods: [pod] }: WorkloadView): Detected<Record<never, never>> {
    if (pod === undefined || !isControlPlanePod(pod, rule.podName)) return { is: 'healthy' };
    const certificates = new Set<string | undefined>();
    const match = findRecentLogLines(cluster, pod, ({ line }) => {
      if (!rule.pattern.test(line)) return false;
      certificates.add(serialNumberPattern.exec(line)?.[1]);
      return true;
    });
    if (match === undefined || match.count < (rule.minOccurrences ?? minOccurrences)) return { is: 'healthy' };
    // A single rejected certificate belongs to one client, such as an old kubeconfig. Cluster certificates expire
    // together.
    if (certificates.size === 1 && !certificates.has(undefined)) return { is: 'healthy' };
    return createFinding({
      view: pod,
      confidence: 0.8,
      evidence: [
        match.line,
        { from: formatPodRef(pod), message: `is ready but recently logged this error ${match.count} times` },
      ],
      facts: {},
      recommendations: [recommendation],
      pods: [pod],
      causedBy: pod.metadata.name.startsWith('etcd') ? [] : listEtcdPods(cluster, pod.spec.nodeName),
      groupKey: id,
    });
  }
});

const minOccurrences = 5;
/** The API server logs the serial number of each certificate that it rejects. */
const serialNumberPattern = /\bcertificate SN=(\d{1,60})/;

function findFirstMatch(
  cluster: ClusterState,
  pod: string,
  requestedRule: ErrorRule,
  queries: ReturnType<typeof buildLogQueries>,
): { rule: ErrorRule; line: Evidence } | undefined {
  if (!requestedRule.podName.test(pod)) return undefined;
  for (const query of queries) {
    const log = cluster.logs(query);
    if (log.is !== 'found') continue;
    for (const rule of rules.filter(({ podName }) => podName.test(pod))) {
      const match = rule.pattern.exec(log.text);
      if (match === null) continue;
      const lineStart = log.text.lastIndexOf('\n', match.index) + 1;
      const line = log.text.slice(lineStart, lineStart + 300).split('\n')[0] ?? '';
      return { rule, line: { from: formatQuery({ verb: 'logs', ...query }), message: line.trim() } };
    }
  }
  return undefined;
}

function listEtcdPods(cluster: ClusterState, node: string | undefined): Target[] {
  const listResult = cluster.list('Pod', 'kube-system');
  const pods = listResult.is === 'unknown' ? [] : parsePods(listResult.objects).valid;
  return pods
    .filter(({ metadata, spec }) => metadata.name.startsWith('etcd') && spec.nodeName === node)
    .map(({ metadata }) => ({ kind: 'Pod', namespace: 'kube-system', name: metadata.name }));
}
