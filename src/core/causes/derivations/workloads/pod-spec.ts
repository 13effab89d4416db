import type { Container, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import { listKnown } from '../../../actions/edit.ts';
import { formatMemoryLimit } from '../../../actions/quantities.ts';
import { listAllContainers, listItems } from '../../../actions/workloads/workload.ts';
import { asRecord, parsePods } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { askFor, asText, defineFixes, listNames, listReadyNeighbors, type WorkloadContext } from './define.ts';

const correctClaim = defineFixes('workload.set-volumes', ['pod.pvc-missing'], (context) => {
  const { cluster, namespace, template, facts } = context;
  const getClaim = (volume: Record<string, unknown>) => asRecord(volume.persistentVolumeClaim).claimName;
  const volume = asText(listItems(template.spec.volumes).find((item) => getClaim(item) === facts.claim)?.name);
  // A PVC that another workload mounts holds that workload's data.
  const taken = parsePods(listKnown(cluster, 'Pod', namespace))
    .valid.filter((pod) => !context.pods.includes(pod))
    .flatMap(({ spec }) => listItems(spec.volumes).map(getClaim));
  const free = listNames(context, 'PersistentVolumeClaim').filter(
    (name) => name !== facts.claim && !taken.includes(name),
  );
  if (volume === undefined || facts.claim === undefined || free.length === 0) return [];
  const claim = findSimilarName(String(facts.claim), free);
  if (claim !== undefined)
    return [
      { params: { volume, claim }, reason: `${claim} is the only near-identical PVC, and no other workload uses it.` },
    ];
  return [
    askFor(
      { volume },
      { name: 'claim', description: `The PVC to mount instead of ${facts.claim}`, suggestions: free.slice(0, 10) },
    ),
  ];
});

const growEmptyDir = defineFixes(
  'workload.set-volumes',
  ['pod.local-storage-exceeded'],
  ({ facts: { volume, bound } }) => {
    const size = parseQuantity(bound);
    if (volume === undefined || size === undefined) return [];
    return [
      {
        params: { volume, sizeLimit: formatMemoryLimit(2n * size, 'up') },
        reason: `Pods are evicted at ${bound}. If usage keeps growing, this only buys time.`,
      },
    ];
  },
);

const findMount = ({ container, facts }: WorkloadContext) =>
  listItems(container.volumeMounts).findLast(({ mountPath }) =>
    `${facts.path}/`.startsWith(`${String(mountPath).replace(/\/$/, '')}/`),
  );

/** Directories whose contents are disposable. An emptyDir anywhere else could hide files of the image or lose data. */
const SCRATCH_DIRECTORY = /^(?:\/tmp|\/var\/tmp|\/var\/(?:cache|log|run)\/[\w-]{1,63})(?=\/|$)/;

const mountScratch = defineFixes('workload.set-volumes', ['pod.file-system-read-only'], (context) => {
  const mountPath = SCRATCH_DIRECTORY.exec(String(context.facts.path))?.[0];
  if (mountPath === undefined || findMount(context) !== undefined) return [];
  const volume = `scratch${mountPath.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')}`.slice(0, 63);
  return [
    {
      params: { volume, container: context.container.name, mountPath },
      reason: 'The application writes temporary files there. The root file system stays read-only.',
    },
  ];
});

const getSecurityContext = ({ spec }: PodTemplate, container: Container) => ({
  ...asRecord(spec.securityContext),
  ...asRecord(container.securityContext),
});

const ownVolume = defineFixes('workload.set-security-context', ['pod.permission-denied'], (context) => {
  const { template, container } = context;
  const mount = findMount(context);
  const volume = listItems(template.spec.volumes).find(({ name }) => name === mount?.name);
  const { runAsUser, runAsGroup, fsGroup } = getSecurityContext(template, container);
  const group = runAsGroup || runAsUser;
  // The kubelet does not change the ownership of hostPath and NFS volumes.
  if (
    mount === undefined ||
    mount.readOnly ||
    volume?.hostPath ||
    volume?.nfs ||
    fsGroup !== undefined ||
    typeof group !== 'number'
  )
    return [];
  return [
    {
      params: { fsGroup: group },
      reason: `The kubelet then gives this group access to volume ${mount.name}. A rollback does not restore file ownership.`,
    },
  ];
});

const askForUser = defineFixes(
  'workload.set-security-context',
  ['pod.run-as-user-invalid'],
  ({ container: { name } }) => [
    askFor(
      { container: name },
      { name: 'runAsUser', type: 'integer', description: `A non-root user ID that the image of ${name} supports` },
    ),
  ],
);

const restrictPods = defineFixes(
  'workload.set-security-context',
  ['workload.pod-security-violation'],
  ({ template, facts }) => {
    const needsPrivileges = /"(?:privileged|host(?:Network|PID|IPC))":true|"(?:hostPath|hostPort|add)":/.test(
      JSON.stringify(template.spec),
    );
    if (needsPrivileges || !String(facts.rule).includes('restricted')) return [];
    const settings = listAllContainers(template).map((container) => getSecurityContext(template, container));
    if (settings.every(({ runAsUser, runAsNonRoot }) => runAsUser ?? runAsNonRoot))
      return [
        {
          params: { restricted: true },
          reason: 'The containers already run as non-root users and request no privileges.',
        },
      ];
    return [
      askFor(
        { restricted: true },
        { name: 'runAsUser', type: 'integer', description: 'A non-root user ID that the images support' },
      ),
    ];
  },
);

const correctAccount = defineFixes('workload.set-service-account', ['workload.service-account-missing'], (context) => {
  const own = context.analysis.object.name;
  // Another workload's account would give these pods its permissions.
  const taken = listReadyNeighbors(context)
    .filter((pod) => !context.pods.includes(pod))
    .map(({ spec }) => spec.serviceAccountName);
  const free = listNames(context, 'ServiceAccount').filter((name) => !taken.includes(name));
  const name = findSimilarName(String(context.facts.account), free) ?? free.find((item) => item === own);
  if (name === undefined) return [];
  return [
    {
      params: { name },
      reason: `It ${name === own ? 'is named after the workload' : 'is the only near-identical name'}, and no other workload uses it.`,
    },
  ];
});

const restoreDns = defineFixes('workload.use-cluster-dns', ['workload.dns-misconfigured'], () => [
  { params: {}, reason: 'The pods call Services by name, and only the cluster DNS resolves those names.' },
]);

const askForGracePeriod = defineFixes('workload.set-grace-period', ['workload.killed-at-shutdown'], () => [
  askFor({}, { name: 'seconds', type: 'integer', description: 'The seconds that the application needs to shut down' }),
]);

/** Fixes for the volumes, identity, DNS and shutdown of pods. */
export const podSpecDerivations = [
  correctClaim,
  growEmptyDir,
  mountScratch,
  ownVolume,
  askForUser,
  restrictPods,
  correctAccount,
  restoreDns,
  askForGracePeriod,
];
