// Proves which Service or workload is behind a target group. Names and IP addresses repeat between clusters and VPCs, so
// neither is enough alone.
import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Kind, KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { canBeIn, getEksIdentity } from '../../alerts/clusters.ts';
import { parseProviderId } from '../../evidence/aws/addresses.ts';
import { getPodOwner } from '../../evidence/cluster/nodes/node-pods.ts';
import { toTarget } from '../../evidence/finding.ts';
import { asRecord, parsePods } from '../../evidence/state/parse.ts';
import type { AwsReader } from '../../platform/ports/aws.ts';
import type { Cluster, InventoryCluster } from '../../platform/ports/cluster.ts';

/** A target group. `state` is absent if it could not be read. */
export interface TargetGroup {
  resource: Resource;
  state?: AwsStateOf<'targetGroup'> | undefined;
}

/** An object behind a target group, and how that is known. */
export interface Backend {
  object: Resource;
  proof: string;
}

const bindingTypes = ['targetgroupbindings.elbv2.k8s.aws', 'targetgroupbindings.eks.amazonaws.com'];
/** A cluster that is connected for single namespaces needs a request for each. */
const maxNamespaces = 50;

/** Creates the search in one cluster. Each list is read at most once, and only if a proof needs it. */
export function createBackendSearch(cluster: InventoryCluster, client: Cluster, account: AwsReader | undefined) {
  const lists = new Map<string, Promise<KubeObject[]>>();
  function read(key: string, start: () => Promise<KubeObject[][]>) {
    const result = lists.get(key) ?? start().then((parts) => parts.flat());
    lists.set(key, result);
    return result;
  }
  const namespaces = cluster.namespaces?.slice(0, maxNamespaces) ?? [undefined];
  const list = (kind: Kind) =>
    read(kind, () =>
      Promise.all(
        (kind === 'Node' ? [undefined] : namespaces).map((name) =>
          client.list(kind, name, { omitManagedFields: true }),
        ),
      ),
    );
  const listBindings = () =>
    read('bindings', async () => {
      const types = (await client.findResourceTypes?.(bindingTypes)) ?? [];
      const queries = namespaces.map((namespace) => (namespace === undefined ? {} : { namespace }));
      return Promise.all(types.flatMap((type) => queries.map((query) => client.listByType?.(type, query) ?? [])));
    });
  const listInstances = async () =>
    (await list('Node')).flatMap(({ spec }) => parseProviderId(asRecord(spec).providerID) ?? []);

  /** Instance IDs are unique among all accounts, so a node proves the VPC of its cluster. */
  async function isInVpc({ resource, state }: TargetGroup): Promise<boolean> {
    const instance = (await listInstances()).findLast(({ region }) => region === resource.region);
    const described = instance && (await account?.describe(instance.ref));
    return (
      state?.vpc !== undefined &&
      described !== undefined &&
      'vpc' in described.state &&
      described.state.vpc === state.vpc
    );
  }

  async function findByBinding({ resource, state }: TargetGroup): Promise<Backend | undefined> {
    const { region, account: id, name } = resource;
    const [owner, own] = [state?.createdFor?.cluster, getEksIdentity(cluster)?.name];
    // A binding that was copied from another cluster proves nothing.
    if ((owner !== undefined && own !== undefined && owner !== own) || !canBeIn(cluster, resource)) return undefined;
    const bound = (await listBindings()).flatMap(({ metadata, spec }): Backend[] => {
      const { targetGroupARN, serviceRef } = asRecord(spec);
      const service = asRecord(serviceRef).name;
      if (!String(targetGroupARN).endsWith(`:${region}:${id}:${name}`) || typeof service !== 'string') return [];
      const object = { kind: 'Service', namespace: metadata.namespace, name: service };
      return [{ object, proof: `TargetGroupBinding ${metadata.name}` }];
    });
    if (bound.length < 2) return bound[0];
    // A binding can outlive its Service.
    const services = await list('Service');
    const [only, other] = bound.filter(({ object }) =>
      services.some(({ metadata }) => metadata.namespace === object.namespace && metadata.name === object.name),
    );
    return other === undefined ? only : undefined;
  }

  async function findByTags(group: TargetGroup): Promise<Backend | undefined> {
    const { cluster: name, service, ingressBackend } = group.state?.createdFor ?? {};
    const eks = getEksIdentity(cluster);
    const [namespace, id] = (service ?? ingressBackend)?.split('/') ?? [];
    if (id === undefined || name !== (eks?.name ?? cluster.id) || !canBeIn(cluster, group.resource)) return undefined;
    if (eks === undefined && !(await isInVpc(group))) return undefined;
    const listNames = async (kind: Kind) =>
      (await list(kind)).flatMap(({ metadata }) => (metadata.namespace === namespace ? metadata.name : []));
    // Both parts of INGRESS-SERVICE can contain hyphens.
    let names = service ? [id] : (await listNames('Service')).filter((item) => id.endsWith(`-${item}`));
    if (names.length > 1) {
      const ingresses = await listNames('Ingress');
      names = names.filter((item) => ingresses.includes(id.slice(0, -item.length - 1)));
    }
    const [only, other] = names;
    return only && !other
      ? { object: { kind: 'Service', namespace, name: only }, proof: 'the tags of its controller' }
      : undefined;
  }

  async function findByTargets(group: TargetGroup): Promise<Backend | undefined> {
    const { instances = [], addresses = [] } = Object.groupBy(group.state?.members ?? [], ({ id }) =>
      id.startsWith('i-') ? 'instances' : 'addresses',
    );
    if (instances.length > 0) {
      const nodes = await listInstances();
      const target = instances.find(({ id }) => nodes.some(({ ref }) => ref.name === id));
      const service = target && (await list('Service')).find((item) => listNodePorts(item).includes(target.port));
      return service && { object: toTarget(service), proof: `node port ${target?.port} on instance ${target?.id}` };
    }
    // The VPC is checked first, because listing the pods of a cluster costs more.
    if (addresses.length === 0 || !(await isInVpc(group))) return undefined;
    const pod = parsePods(await list('Pod')).valid.find((item) => addresses.some((target) => isTarget(item, target)));
    return pod && { object: getPodOwner(pod), proof: `the address of pod ${pod.metadata.name} in ${group.state?.vpc}` };
  }

  return { list, findByBinding, findByTags, findByTargets };
}

function listNodePorts({ spec }: KubeObject): unknown[] {
  const { ports } = asRecord(spec);
  return Array.isArray(ports) ? ports.map((port) => asRecord(port).nodePort ?? null) : [];
}

/** A finished pod keeps an address that has been reused, and all pods on the host's network share one. */
const isTarget = ({ spec, status }: Pod, { id, port }: { id: string; port?: number | undefined }): boolean =>
  status?.podIP === id &&
  status.phase === 'Running' &&
  (asRecord(spec).hostNetwork !== true ||
    spec.containers.some(({ ports = [] }) => ports.some(({ containerPort }) => containerPort === port)));
