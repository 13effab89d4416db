// Explains a refused login of an ECS service or a function by a password that has changed since its process started.

import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { type AwsView, formatEvent, isViewOf } from '../../evidence/aws/view.ts';
import { getMessage, hasKind } from '../../evidence/logs/error-kinds.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { credentialsOutdated } from '../causes/requests/registry.ts';
import { runsCode } from '../graph/aws.ts';
import { type AwsComponent, isAwsComponent } from '../graph/aws-component.ts';
import { type Component, type CurrentError, listMainErrors } from '../graph/component.ts';
import { type Explainer, quoteError } from './explanation.ts';

/** How RDS and ElastiCache report a new password. Source: their lists of events. */
const credentialChange = /master credentials|master (?:user )?password|auth token/i;
/** A server also refuses a locked account or an unknown origin, which no restart changes. */
const wrongPassword = /password|WRONGPASS|Login failed for user|ORA-01017/i;

const isRefusal = (error: CurrentError): boolean =>
  hasKind(error, 'authentication-failed') && wrongPassword.test(getMessage(error)) && error.endedAt === undefined;

/** Lists the variables or the secrets of a function, or of all containers of a service. */
const listEntries = ({ settings }: AwsView, key: 'env' | 'secrets') =>
  [settings?.containers ?? settings]
    .flat()
    .flatMap((container) => [asRecord(container)[key] ?? []].flat().map(asRecord));

/** Finds a variable that has a password as its value. A new process gets the same one. */
const findLiteralPassword = (view: AwsView): unknown =>
  listEntries(view, 'env').find(
    ({ name, value }) => /pass(?:word|wd)?$/i.test(String(name)) || /:\/\/[^/@:]*:[^/@]+@/.test(String(value)),
  )?.name;

/** Finds the latest change of a password among the servers that an error can be about. */
function findChange(client: AwsComponent, { callee }: CurrentError) {
  const named = client.callees.filter((item) => item === callee?.component);
  const changes = (callee ? named : client.callees)
    .flatMap((server) => [server, ...server.callees])
    .flatMap(({ view }) =>
      view.events.filter(({ message }) => credentialChange.test(message)).map((event) => ({ ...event, ref: view.ref })),
    );
  return changes.sort((a, b) => Date.parse(b.at) - Date.parse(a.at))[0];
}

/** A process reads a secret when it starts. If it is older than the present password, a new one may get that. */
export const explainOutdatedPassword: Explainer<Component> = (failure) => {
  const { source, relays, hasImpact, onset } = failure;
  // A database that logs the refusal too is the source, and its client only passes the failure on.
  const client = [...relays, source].filter(isAwsComponent).findLast(({ view }) => runsCode(view));
  if (!hasImpact || client === undefined) return undefined;
  const error = listMainErrors(client).find(isRefusal);
  const change = error && findChange(client, error);
  const server = change?.ref.name ?? error?.callee?.component?.resource.name;
  const { view, resource } = client;
  const readsSecrets = listEntries(view, 'secrets').length > 0;
  const startedAt = isViewOf(view, 'service')
    ? view.state.deployments[0]?.createdAt
    : isViewOf(view, 'function')
      ? view.state.modifiedAt
      : undefined;
  if (error === undefined || server === undefined || startedAt === undefined) return undefined;
  // If it started after the change, or just as it began to fail, it has the present value or never had a right one.
  if (startedAt >= (change?.at ?? onset.earliest) || (change === undefined && !readsSecrets)) return undefined;
  const { name } = resource;
  const literal = findLiteralPassword(view);
  const canRestart = literal === undefined && isViewOf(view, 'service');
  const conclusion = change ? 'before the password changed' : 'and reads its secrets only when a task starts';
  return {
    cause: credentialsOutdated,
    object: resource,
    title: `${server} refuses the earlier password that ${name} still uses`,
    confidence: change ? 'likely' : 'possible',
    evidence: [
      quoteError(failure, error),
      ...(change ? [{ from: { label: formatAwsRef(change.ref) }, message: `${server}: ${formatEvent(change)}` }] : []),
      {
        from: { label: formatAwsRef(resource) },
        message: `${name} was last deployed at ${formatUtcMinute(startedAt)}, ${conclusion}`,
      },
    ],
    facts: { dependency: server, outdated: canRestart ? [resource] : [] },
    recommendations: [
      {
        id: 'secret.rotate',
        message: `Make sure that ${literal ? `the variable ${literal}` : 'the secret'} of ${name} has the present password of ${server}, and deploy ${name} again`,
      },
    ],
  };
};
