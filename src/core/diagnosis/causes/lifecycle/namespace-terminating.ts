import * as z from 'zod';
import { Condition, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { createListParser } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';

const Namespace = KubeObject.extend({
  status: z.looseObject({ phase: z.string().optional(), conditions: z.array(Condition).optional() }).optional(),
});
const readNamespaces = createListParser(Namespace);

/** Deleting a large namespace can take minutes. */
const minAgeSeconds = 180;
/** Finalizers for cloud load balancers and databases take longer. Applies only while no failure is reported. */
const cleanupGraceSeconds = 600;

/** Detects a namespace whose deletion is blocked, usually by finalizers or an unavailable APIService. */
export const namespaceTerminating = defineCause({
  id: 'namespace.stuck-terminating',
  title: 'Namespace is stuck in Terminating',
  summary: 'is being deleted, and the deletion does not finish',
  kinds: ['Namespace'],
  requiredKinds: [],
  facts: { conditions: z.array(z.string()) },
  recommendations: ['escalate'],
  detect(cluster, candidate) {
    const namespace = readNamespaces([candidate]).valid[0];
    if (namespace?.status?.phase !== 'Terminating') return { is: 'healthy' };
    const conditions = (namespace.status.conditions ?? []).filter((condition) => condition.status === 'True');
    const hasFailure = conditions.some(({ type }) => type.endsWith('Failure'));
    const graceSeconds = hasFailure || conditions.length === 0 ? minAgeSeconds : cleanupGraceSeconds;
    if ((ageSeconds(namespace.metadata.deletionTimestamp, cluster.at) ?? 0) < graceSeconds) return { is: 'healthy' };
    const text = conditions.map((condition) => condition.message ?? '').join('\n');
    // `metrics.k8s.io/v1beta1: the server is currently unable …` is the APIService v1beta1.metrics.k8s.io.
    const apis = [...text.slice(0, 4000).matchAll(/([a-z][a-z0-9.-]{1,100}\.[a-z0-9.-]{1,100})\/(v\d\w{0,20})/g)].map(
      ([, group, version]) => ({ kind: 'APIService', name: `${version}.${group}` }),
    );
    // Example: `finalizers remaining: kafka.strimzi.io/topic in 3 resource instances`.
    const finalizers = [...text.slice(0, 4000).matchAll(/([a-z0-9.-]{3,200}\/[\w.-]{1,63}) in \d{1,9} resource/g)];
    const controllers = finalizers.flatMap(([, finalizer = '']) =>
      findControllersForKey(cluster, finalizer, isWorkloadDown),
    );
    const conditionTypes = conditions.map((condition) => condition.type).sort();
    return createFinding({
      view: candidate,
      confidence: conditions.length > 0 ? 'confirmed' : 'likely',
      evidence: [
        { from: citeObject(candidate), message: `terminating since ${namespace.metadata.deletionTimestamp}` },
        ...conditions.map((condition) => ({
          from: citeObject(candidate),
          message: `${condition.type}: ${(condition.message ?? '').slice(0, 300)}`,
        })),
      ],
      facts: { conditions: conditionTypes },
      recommendations: [
        {
          id: 'escalate',
          message:
            apis[0] === undefined
              ? 'Check the controllers that own the remaining finalizers; removing a finalizer skips its cleanup'
              : `Restore the backend of ${apis[0].name}, or delete that APIService if it was uninstalled`,
        },
      ],
      causedBy: [...apis, ...controllers],
    });
  },
});
