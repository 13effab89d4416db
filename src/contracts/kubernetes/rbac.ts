const api = { group: 'rbac.authorization.k8s.io', version: 'v1' };

/** The RBAC kinds. Mendgate records their changes, but neither diagnoses nor writes them. */
export const rbacTypes = [
  { ...api, kind: 'Role', plural: 'roles', namespaced: true },
  { ...api, kind: 'RoleBinding', plural: 'rolebindings', namespaced: true },
  { ...api, kind: 'ClusterRole', plural: 'clusterroles', namespaced: false },
  { ...api, kind: 'ClusterRoleBinding', plural: 'clusterrolebindings', namespaced: false },
] as const;
