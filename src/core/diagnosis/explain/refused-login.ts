import type { PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { getStartTime } from '../../evidence/cluster/pods/health.ts';
import { listPvcReferences } from '../../evidence/cluster/storage/pvcs.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getMessage, hasKind } from '../../evidence/logs/error-kinds.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { credentialsOutdated } from '../causes/requests/registry.ts';
import { listMainErrors } from '../graph/component.ts';
import type { Workload, WorkloadError } from '../graph/workload.ts';
import { type Explainer, hasWorked, quoteError, type WorkloadFailure } from './explanation.ts';

/** A server also refuses a login for its origin, which no restart changes. */
const isRefusal = (error: WorkloadError): boolean =>
  hasKind(error, 'authentication-failed') && /pass|auth|log ?in|credential/i.test(getMessage(error));

const listSecrets = (template: PodTemplate) =>
  listConfigReferences(template).flatMap(({ kind, name, key }) => (kind === 'Secret' ? { name, key } : []));

/**
 * Explains a refused login by a password that was changed while one side kept running. Pods read a Secret when they
 * start, so their start times say which side can have the old value. The Secret itself is never read.
 */
export const explainRefusedLogin: Explainer = (failure) => {
  const login = failure.hasImpact ? findLogin(failure) : undefined;
  if (login === undefined) return undefined;
  const { client, server, name, error } = login;
  const own = listSecrets(client.view.template);
  const served = server && server.view.namespace === client.view.namespace ? listSecrets(server.view.template) : [];
  const shared = own.find((a) => served.some((b) => a.name === b.name && (a.key ?? b.key) === (b.key ?? a.key)));
  const [earlier] = client.view.earlier;
  const failing = client.errors.filter(isRefusal).flatMap(({ pods }) => pods);
  const isClientOld = (failing.length > 0 ? failing : client.view.pods).every((pod) => hasWorked(failure, client, pod));
  // A release that reads other Secrets is a better explanation.
  if (own.length === 0 || (!isClientOld && earlier && !isJsonEqual(own, listSecrets(earlier.template))))
    return undefined;
  // A database keeps its passwords with its data, and reads the Secret only when it is created.
  const isServerOld =
    shared && server?.view.pods.every((pod) => hasWorked(failure, server, pod) && listPvcReferences(pod).length === 0);
  // If only the server logs refusals, they can be those of another client, which has not been restarted with this one.
  const others = failure.components.filter(
    (item) =>
      !isClientOld &&
      failing.length === 0 &&
      item !== server &&
      item.view.namespace === client.view.namespace &&
      listSecrets(item.view.template).some((secret) => secret.name === shared?.name) &&
      item.view.pods.every((pod) => hasWorked(failure, item, pod)),
  );
  const outdated = [...(isClientOld ? [client] : others), ...(isServerOld && server ? [server] : [])];
  const secret = shared?.name ?? [...new Set(own.map((item) => item.name))].slice(0, 3).join(' or ');
  const [first] = outdated;
  const describeStart = ({ view }: Workload) => `${view.name} started at ${view.pods.map(getStartTime).sort().at(-1)}`;
  const conclusion = first
    ? `${first.view.name} started before the failure, so it may still have an old password`
    : `${client.view.name} has its present value, so ${name} expects another`;
  return {
    cause: credentialsOutdated,
    object: client.object,
    title: `${name} refuses the password that ${client.view.name} read from Secret ${secret}`,
    confidence: shared ? 'likely' : 'possible',
    evidence: [
      quoteError(failure, error),
      {
        from: citeObject(client.object),
        message: `reads Secret ${secret}${shared ? `, as ${name} does` : ''}. ${conclusion}`,
      },
      { from: citeObject(client.object), message: [client, ...(server ? [server] : [])].map(describeStart).join('; ') },
    ],
    facts: { dependency: name, secret, outdated: outdated.map(({ object }) => toTarget(object)) },
    recommendations: [
      {
        id: 'secret.rotate',
        message: `Make Secret ${secret} and ${name} agree on the password, and restart ${client.view.name}`,
      },
    ],
  };
};

/** Either side can be the one that logs it. */
function findLogin({ source, relays, components }: WorkloadFailure) {
  const logins = [source, ...relays.toReversed()].flatMap((client) =>
    listMainErrors(client)
      .filter(isRefusal)
      .flatMap((error) => {
        const callee = error.callee;
        const name = callee?.component?.view.name ?? callee?.address.host;
        // An application passes the passwords of its users on to a directory or an identity provider.
        const isDataStore = callee?.products.some((product) => product.name !== 'ldap');
        return name && isDataStore ? { client, server: callee?.component, name, error } : [];
      }),
  );
  const error = listMainErrors(source).find(isRefusal);
  if (logins.length > 0 || error === undefined || !isDataStoreTemplate(source.view.template)) return logins[0];
  const addresses: readonly unknown[] = error.entry.texts.join(' ').match(/\d{1,3}(?:\.\d{1,3}){3}/g) ?? [];
  const named = components.find(
    ({ view }) => view !== source.view && view.pods.some(({ status }) => addresses.includes(status?.podIP)),
  );
  const client = addresses.length > 0 ? named : relays.at(-1);
  return client && { client, server: source, name: source.view.name, error };
}
