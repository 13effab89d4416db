import { dryRunPolicy, type Manifest } from '../../src/adapters/kubernetes/manifests.ts';
import { readerPermissions } from '../../src/adapters/kubernetes/permissions.ts';
import type { GroupGrant } from '../../src/contracts/deployment/clusters.ts';
import { type KubeClient, patchTypes } from './api.ts';
import { getRbacGroup, getRoleUser, roles } from './identities.ts';

function getPath({ apiVersion, kind, metadata }: Manifest): string {
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
  const scope = metadata.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`;
  return `/apis/${apiVersion}${scope}/${plural}/${metadata.name}`;
}

/** Applies RBAC and admission policy manifests idempotently, using server-side apply. */
export async function applyManifests(admin: KubeClient, manifests: readonly Manifest[]): Promise<void> {
  for (const manifest of manifests) {
    const path = `${getPath(manifest)}?fieldManager=mendgate&force=true&fieldValidation=Strict`;
    const { code, text } = await admin('PATCH', path, manifest, { type: patchTypes.apply });
    if (code >= 300) throw new Error(`Failed to apply ${manifest.kind} ${manifest.metadata.name}: ${code} ${text}`);
  }
}

/** Whether the RBAC rules have propagated to the authorizer, which happens shortly after they are stored. */
export async function isRbacEffective(admin: KubeClient, grants: readonly GroupGrant[]): Promise<boolean> {
  const last = grants.at(-1);
  const namespace = last?.namespaces?.at(-1) ?? 'default';
  for (const role of roles) {
    const rule = (role === 'reader' || last === undefined ? readerPermissions : last[role]).at(-1);
    if (rule === undefined) continue;
    const [resource, subresource] = rule.resources[0]?.split('/') ?? [];
    const { text } = await admin('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: {
        user: getRoleUser(role),
        groups: [getRbacGroup(role)],
        resourceAttributes: { group: rule.apiGroup, resource, subresource, verb: rule.verbs[0], namespace },
      },
    });
    if (!JSON.parse(text).status.allowed) return false;
  }
  return true;
}

/**
 * Whether the admission policy rejects real writes by the dry-run role. The check sends a harmless empty patch as a
 * member of system:masters, so that RBAC cannot be the reason for the rejection.
 */
export async function isDryRunPolicyEffective(admin: KubeClient): Promise<boolean> {
  const headers = {
    'impersonate-user': getRoleUser('dryRun'),
    'impersonate-group': [getRbacGroup('dryRun'), 'system:masters'],
  };
  const reply = await admin('PATCH', '/api/v1/namespaces/default', {}, { type: patchTypes.merge, headers });
  return reply.code === 403 && reply.text.includes(dryRunPolicy);
}
