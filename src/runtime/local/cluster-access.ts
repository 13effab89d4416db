import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { getDataLayout, initializeDataDirectory, makeDirectory } from '../../adapters/filesystem/layout.ts';
import { writePrivateFile } from '../../adapters/filesystem/private-file.ts';
import { installAccess } from '../../adapters/kubernetes/install.ts';
import { connectWithKubeconfigFile } from '../../adapters/kubernetes/kubeconfig-sources.ts';
import { buildManifests, renderManifestsYaml } from '../../adapters/kubernetes/manifests.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { ClusterId } from '../../contracts/deployment/clusters.ts';
import { NamespaceName } from '../../contracts/tenancy/project.ts';
import { resolveReads } from '../../core/planning/kind-grants.ts';
import { resolveGrants } from '../../core/planning/permissions.ts';
import { type LocalCluster, readClusterFile, reservedClusterIds, writeClusterFile } from './cluster-file.ts';

const AccessRequest = z.object({
  name: ClusterId.refine((id) => !reservedClusterIds.includes(id), 'is reserved').optional(),
  namespace: z.array(NamespaceName).min(1).max(500).optional(),
  allow: z.array(z.string()).default([]),
  read: z.array(z.string()).default([]),
  serviceAccounts: NamespaceName.optional(),
});
/** The access to grant. An action group or kind without namespaces of its own applies to `namespace`. */
export type AccessRequest = z.input<typeof AccessRequest>;

/** The cluster to connect, through an administrator's context. */
export type ConnectRequest = AccessRequest &
  Record<'name' | 'data' | 'kubeconfig' | 'context' | 'serviceAccounts', string>;

function resolveAccess(request: AccessRequest) {
  const parsed = AccessRequest.safeParse({
    ...request,
    namespace: request.namespace?.flatMap((text) => text.split(',')),
  });
  if (!parsed.success) throw new MendgateError('InvalidInput', formatIssues(parsed.error), 'Correct the options.');
  const { namespace: namespaces, allow, read, serviceAccounts } = parsed.data;
  const grants = resolveGrants(
    allow.map((group) => (namespaces && !group.includes('=') ? `${group}=${namespaces.join()}` : group)),
  );
  const unreadable = grants
    .flatMap((grant) => grant.namespaces ?? [])
    .find((name) => namespaces && !namespaces.includes(name));
  if (unreadable !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `--allow names namespace ${unreadable}, which Mendgate could not read`,
      'Add it to --namespace.',
    );
  return { grants, access: { namespaces, serviceAccounts, reads: resolveReads(read) } };
}

/** Renders the manifests for read access and the allowed action groups and kinds, as YAML documents or a JSON List. */
export function renderClusterManifests(format: 'yaml' | 'json', request: AccessRequest): string {
  const { grants, access } = resolveAccess(request);
  return format === 'yaml'
    ? renderManifestsYaml(grants, access).trimEnd()
    : JSON.stringify({ apiVersion: 'v1', kind: 'List', items: buildManifests(grants, access) }, null, 2);
}

/** Creates the ServiceAccounts and their RBAC, and saves their kubeconfig in the data directory for the next start. */
export async function connectCluster(request: ConnectRequest) {
  const { name: id, data } = request;
  const { grants, access } = resolveAccess(request);
  const { namespaces } = access;
  const admin = await connectWithKubeconfigFile(
    { kind: 'kubeconfig', id, path: request.kubeconfig, reader: request.context },
    'reader',
  );
  const layout = getDataLayout(data);
  initializeDataDirectory(data);
  makeDirectory(dirname(layout.clusters));
  const saved = new Map(
    (existsSync(layout.clusters) ? readClusterFile(layout.clusters) : []).map((config) => [config.id, config]),
  );

  const installed = await installAccess(admin, buildManifests(grants, access), request.serviceAccounts);
  const path = `${id}.kubeconfig`;
  const kubeconfig = join(dirname(layout.clusters), path);
  writePrivateFile(kubeconfig, installed.kubeconfig);
  const config: LocalCluster = {
    id,
    kind: 'kubeconfig',
    path,
    context: request.context,
    reader: 'reader',
    ...(grants.length > 0 && { dryRun: 'dry-run', executor: 'executor' }),
    namespaces,
    evidence: saved.get(id)?.evidence,
  };
  writeClusterFile(layout.clusters, [...saved.set(id, config).values()]);
  return {
    id,
    server: admin.server,
    kubeconfig,
    namespaces,
    actions: grants.map(({ group }) => group),
    grants: grants.map(({ group, namespaces }) => ({ group, namespaces })),
    revoked: installed.revoked,
  };
}
