import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import {
  type ClusterIdentity,
  clusterIdentities,
  getIdentityName,
  getRbacGroup,
} from '../../src/contracts/deployment/clusters.ts';

/** Mendgate's cluster roles: reader, dry run and executor. */
export const roles = clusterIdentities;
/** One of Mendgate's cluster roles. */
export type Role = ClusterIdentity;
export { getRbacGroup };
/** Returns the user name for a role on the test control plane. */
export const getRoleUser = (role: Role): string => `mendgate-${getIdentityName(role)}`;

/** Paths of the generated kubeconfig files. They contain tokens and have mode 0600. */
export type Kubeconfigs = {
  /** Has cluster-admin permissions. */
  readonly admin: string;
  readonly reader: string;
  readonly dryRun: string;
  readonly executor: string;
  /** Contains the contexts `reader` (current), `dry-run` and `executor`. */
  readonly mendgate: string;
};

/** Returns the kubeconfig paths in a control plane directory. */
export const getKubeconfigPaths = (dir: string): Kubeconfigs => ({
  admin: join(dir, 'admin.kubeconfig'),
  reader: join(dir, 'reader.kubeconfig'),
  dryRun: join(dir, 'dry-run.kubeconfig'),
  executor: join(dir, 'executor.kubeconfig'),
  mendgate: join(dir, 'mendgate.kubeconfig'),
});

type TestUser = { readonly context: string; readonly user: string; readonly group: string };
const masters = 'system:masters';
const mendgateUsers: readonly TestUser[] = roles.map((role) => ({
  context: getIdentityName(role),
  user: getRoleUser(role),
  group: getRbacGroup(role),
}));
// Each component has its own user so that the audit policy can exclude it.
const adminUsers: readonly TestUser[] = [
  { context: 'admin', user: 'admin', group: masters },
  { context: 'kube-controller-manager', user: 'system:kube-controller-manager', group: masters },
  { context: 'kube-scheduler', user: 'system:kube-scheduler', group: masters },
  { context: 'kwok', user: 'kwok', group: masters },
];

/** Generates tokens and returns the contents of the token file and all kubeconfigs, keyed by path. */
export function generateCredentialFiles(dir: string, server: string): Map<string, string> {
  const withToken = [...mendgateUsers, ...adminUsers].map((id) => ({ ...id, token: randomBytes(24).toString('hex') }));
  const files = new Map<string, string>();
  files.set(join(dir, 'tokens.csv'), withToken.map((i) => `${i.token},${i.user},${i.user},${i.group}\n`).join(''));
  for (const id of withToken) files.set(join(dir, `${id.context}.kubeconfig`), renderKubeconfig(dir, server, [id]));
  files.set(join(dir, 'mendgate.kubeconfig'), renderKubeconfig(dir, server, withToken.slice(0, mendgateUsers.length)));
  return files;
}

function renderKubeconfig(
  dir: string,
  server: string,
  ids: readonly (TestUser & { readonly token: string })[],
): string {
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    // The API server creates this self-signed certificate, including its CA, at startup.
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': join(dir, 'certs', 'apiserver.crt') } }],
    users: ids.map(({ user, token }) => ({ name: user, user: { token } })),
    contexts: ids.map(({ context, user }) => ({ name: context, context: { cluster: 'test', user } })),
    'current-context': ids[0]?.context,
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}
