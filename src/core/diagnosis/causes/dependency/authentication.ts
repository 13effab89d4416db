import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer, listEnvSecrets } from '../../../evidence/cluster/configuration/environment.ts';
import { listBackendWorkloads } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { listClientErrors } from '../../../evidence/graph/client-errors.ts';
import { isVaultDynamicUser } from '../../../evidence/graph/data-stores.ts';
import type { Dependency } from '../../../evidence/graph/dependency.ts';
import { listConfiguredCallers } from '../../../evidence/graph/edges.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { defineClientCause, defineServerCause } from './define.ts';

/** A revision with wrong credentials would fail sooner than this. */
const minAvailableSeconds = 900;

/**
 * Whether authentication failures point to a change in the dependency. True if it rejects several clients and they
 * outnumber the healthy ones, or if its only client used to work with the same pod template.
 */
function isRejectingUnchangedClients(cluster: ClusterState, dependency: KubeObject): boolean {
  const rejected = new Set(
    // Renewing tokens and dynamic credentials is the client's responsibility.
    listClientErrors(cluster, dependency).flatMap(({ client, signal }) =>
      signal.kind === 'authentication-failed' && !/expired/i.test(signal.line) && !isVaultDynamicUser(signal.user)
        ? [client]
        : [],
    ),
  );
  if (rejected.size === 0) return false;
  // Some clients may be healthy only because they have not reconnected yet.
  const healthyCount = countHealthyClients(cluster, dependency, rejected);
  if (rejected.size > 1) return rejected.size > healthyCount;
  if (healthyCount > 0) return false;
  return [...rejected].every((client) => {
    const viewResult = getWorkloadView(cluster, client);
    return viewResult.is === 'found' && wasPreviouslyAvailable(cluster, viewResult.view);
  });
}

function countHealthyClients(cluster: ClusterState, dependency: KubeObject, rejected: ReadonlySet<KubeObject>): number {
  const listResult = cluster.list('Service', dependency.metadata.namespace);
  if (listResult.is === 'unknown') return 0;
  const callers = parseServices(listResult.objects)
    .valid.filter((service) => listBackendWorkloads(cluster, service).includes(dependency))
    .flatMap((service) => listConfiguredCallers(cluster, service));
  return [...new Set(callers.map(({ workload }) => workload))].filter((workload) => {
    const viewResult = rejected.has(workload) ? undefined : getWorkloadView(cluster, workload);
    return viewResult?.is === 'found' && viewResult.view.pods.length > 0 && viewResult.view.problems.length === 0;
  }).length;
}

/** Whether the current revision was available for a while before it became unavailable. */
function wasPreviouslyAvailable(cluster: ClusterState, { object, current }: WorkloadView): boolean {
  const available = findCondition(object.status?.conditions, 'Available');
  const unavailableSeconds = ageSeconds(available?.lastTransitionTime, cluster.at);
  const revisionAge = ageSeconds(current?.createdAt, cluster.at);
  return (
    available?.status === 'False' &&
    unavailableSeconds !== undefined &&
    revisionAge !== undefined &&
    revisionAge - unavailableSeconds > minAvailableSeconds
  );
}

/** Detects authentication failures caused by a change in the database rather than in its clients. */
export const databaseRejectsClients = defineServerCause({
  id: 'database.rejects-clients',
  title: 'Database rejects clients whose configuration has not changed',
  summary: 'rejects clients whose configuration has not changed',
  recommendations: ['secret.rotate', 'role.grant'],
  kinds: ['authentication-failed'],
  confidence: 'likely',
  applies: isRejectingUnchangedClients,
  recommend(database, errors) {
    const users = [...new Set(errors.flatMap(({ signal }) => signal.user ?? []))].slice(0, 4).join(', ');
    const accounts = users === '' ? 'the client accounts' : users;
    return [
      { id: 'role.grant', message: `Check that ${accounts} still exist in ${database} and review its recent changes` },
      {
        id: 'secret.rotate',
        message: `If passwords were changed in ${database}, update the credentials of its clients`,
      },
    ];
  },
});

const secretVariable = /pass(?:word|wd|phrase)?|pwd|secret|token|api_?key|access_?key|credential/i;
const usernameVariable = /user(?:name)?|login|account|client_?id/i;
const connectionStringVariable = /(?:_|^)(?:ur[il]|dsn|connection(?:_?string)?|conn)$/i;

/**
 * Describes where a container gets its credentials, such as `env DB_PASSWORD (Secret db-auth, key password)`. Never
 * includes values. Prefers variables with the same prefix as the dependency's address setting.
 */
function listCredentialSources(view: WorkloadView, container: string, dependency: Dependency): string[] {
  const spec = findContainer(view.template, container);
  const prefix =
    getVariablePrefix(dependency.edge?.name ?? '') || dependency.name.toUpperCase().replaceAll(/[^A-Z0-9]/g, '_');
  const credentials = (spec?.env ?? []).filter(
    ({ name }) => secretVariable.test(name) || usernameVariable.test(name) || connectionStringVariable.test(name),
  );
  const related = credentials.filter(({ name }) => prefix !== '' && name.toUpperCase().startsWith(prefix));
  const settings = (related.length > 0 ? related : credentials)
    .slice(0, 4)
    .map((variable) => `env ${variable.name}${formatValueSource(variable.valueFrom)}`);
  return settings.length > 0 ? settings : listEnvSecrets(spec).map((name) => `Secret ${name}`);
}

/** Returns `DB` for `DB_HOST`. */
const getVariablePrefix = (name: string): string =>
  /^(.{1,60}?)_?(?:HOST(?:NAME)?|ADDR(?:ESS)?|UR[IL]|DSN|SERVER|ENDPOINT|SERVICE)?$/i.exec(name)?.[1]?.toUpperCase() ??
  '';

function formatValueSource(valueFrom: unknown): string {
  const { secretKeyRef, configMapKeyRef } = (valueFrom ?? {}) as Record<
    string,
    { name?: unknown; key?: unknown } | undefined
  >;
  const ref = secretKeyRef ?? configMapKeyRef;
  if (ref === undefined) return '';
  return ` (${secretKeyRef === undefined ? 'ConfigMap' : 'Secret'} ${String(ref.name)}, key ${String(ref.key)})`;
}

/** Detects a workload that fails to authenticate to a dependency. */
export const authenticationFailed = defineClientCause({
  id: 'workload.authentication-failed',
  title: 'Authentication to a dependency fails',
  summary: 'cannot log in to a dependency',
  describe: ({ dependency, user }) => ({
    title: named`Authentication to ${dependency} fails`,
    summary:
      named`cannot log in to ${dependency} as ${user}` ??
      named`cannot log in to ${dependency}` ??
      named`cannot log in to a dependency as ${user}`,
  }),
  facts: { user: z.string().optional() },
  recommendations: ['workload.set-env', 'secret.rotate', 'workload.restart', 'workload.roll-back'],
  kinds: ['authentication-failed'],
  diagnose({ cluster, view, signal, dependency }) {
    // If the dependency rejects most of its clients, it is reported instead.
    if (dependency.workloads.some((workload) => isRejectingUnchangedClients(cluster, workload))) return undefined;
    const settings = listCredentialSources(view, signal.container, dependency);
    const user = signal.user === undefined ? '' : ` for user ${signal.user}`;
    const sources = settings.length === 0 ? 'the credentials of the workload' : settings.join(', ');
    return {
      confidence: 'likely',
      facts: { user: signal.user },
      // Group the findings of workloads that share one external account.
      ...(signal.user !== undefined &&
        dependency.scope === 'outside' && { groupKey: `${signal.user} ${dependency.name}` }),
      evidence:
        settings.length === 0
          ? []
          : [
              {
                from: citeObject(view),
                message: `reads its credentials from ${settings.join(', ')}`,
              },
            ],
      recommendations: [
        ...(isVaultDynamicUser(signal.user)
          ? [
              {
                id: 'workload.restart',
                message: `Restart the pods to obtain new dynamic credentials, and check why the lease for ${signal.user} was not renewed`,
              } as const,
            ]
          : []),
        {
          id: 'workload.set-env',
          message: `Compare ${sources} with the credentials that ${dependency.name} expects${user}`,
        },
        {
          id: 'secret.rotate',
          message: `If the password was changed in ${dependency.name}, update the stored password${user} and restart the pods`,
        },
      ],
    };
  },
  producedBy: templateFields.settings,
});

/** Detects a workload that authenticates to a dependency but lacks a permission. */
export const dependencyAccessDenied = defineClientCause({
  id: 'workload.dependency-access-denied',
  title: 'Access denied by a dependency',
  summary: 'is denied access by a dependency',
  describe: ({ dependency, permission }) => ({
    title: named`Access denied by ${dependency}`,
    summary: named`is denied ${permission} by ${dependency}` ?? named`is denied access by ${dependency}`,
  }),
  facts: { permission: z.string().optional(), user: z.string().optional() },
  recommendations: ['role.grant', 'workload.set-env'],
  kinds: ['access-denied'],
  diagnose({ signal, dependency }) {
    // Kubernetes RBAC errors have their own analyzer.
    if (/system:serviceaccount:|\bis forbidden: |resource "/.test(signal.line)) return undefined;
    const permission = signal.name ? ` (${signal.name})` : '';
    const account = signal.user ?? 'the account of the workload';
    return {
      confidence: 'likely',
      facts: {
        user: signal.user,
        permission: signal.name || undefined,
      },
      recommendations: [
        {
          id: 'role.grant',
          message: `Grant ${account} only the missing permission${permission} in ${dependency.name}`,
        },
        {
          id: 'workload.set-env',
          message: `Connect to ${dependency.name} as a user that has the permission`,
        },
      ],
    };
  },
});
