import { DRY_RUN_POLICY, type IdentityPermissions, type Manifest } from '../../src/adapters/kubernetes/manifests.ts';
import { type KubeClient, PATCH_TYPES } from './api.ts';
import { getRbacGroup, getRoleUser, ROLES } from './identities.ts';

const PATHS: Readonly<Record<string, string>> = {
  ClusterRole: '/apis/rbac.authorization.k8s.io/v1/clusterroles',
  ClusterRoleBinding: '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings',
  ValidatingAdmissionPolicy: '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies',
  ValidatingAdmissionPolicyBinding: '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings',
};

/** Applies RBAC and admission policy manifests idempotently, using server-side apply. */
export async function applyManifests(admin: KubeClient, manifests: readonly Manifest[]): Promise<void> {
  for (const manifest of manifests) {
    const path = `${PATHS[manifest.kind]}/${manifest.metadata.name}?fieldManager=mendgate&force=true&fieldValidation=Strict`;
    const { code, text } = await admin('PATCH', path, manifest, { type: PATCH_TYPES.apply });
    if (code >= 300) throw new Error(`Failed to apply ${manifest.kind} ${manifest.metadata.name}: ${code} ${text}`);
  }
}

/** Whether the RBAC rules have propagated to the authorizer, which happens shortly after they are stored. */
export async function isRbacEffective(admin: KubeClient, permissions: IdentityPermissions): Promise<boolean> {
  for (const role of ROLES) {
    const rule = permissions[role].at(-1);
    if (rule === undefined) continue;
    const [resource, subresource] = rule.resources[0]?.split('/') ?? [];
    const { text } = await admin('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: {
        user: getRoleUser(role),
        groups: [getRbacGroup(role)],
        resourceAttributes: { group: rule.apiGroup, resource, subresource, verb: rule.verbs[0], namespace: 'default' },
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
  const reply = await admin('PATCH', '/api/v1/namespaces/default', {}, { type: PATCH_TYPES.merge, headers });
  return reply.code === 403 && reply.text.includes(DRY_RUN_POLICY);
}
