// Explains a refused login of an ECS service or a function by a password that has changed since its process started.

import type { Instant } from '../../../contracts/common/time.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { type AwsView, formatEvent, isViewOf } from '../../evidence/aws/view.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getMessage, hasKind } from '../../evidence/logs/error-kinds.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { credentialsOutdated } from '../causes/requests/registry.ts';
import { runsCode } from '../graph/aws.ts';
import { type AwsComponent, isAwsComponent } from '../graph/aws-component.ts';
import { type Component, type CurrentError, listMainErrors } from '../graph/component.ts';
import type { Failure } from '../locate.ts';
import { type Explainer, quoteError, type RunningFailure } from './explanation.ts';
import type { Lead } from './leads.ts';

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

/** Finds the service or function whose password is refused. A database that logs the refusal too is the source. */
function findRefusal({ source, relays }: Pick<RunningFailure, 'source' | 'relays'>) {
  const client = [...relays, source].filter(isAwsComponent).findLast(({ view }) => runsCode(view));
  const error = client && listMainErrors(client).find(isRefusal);
  if (client === undefined || error === undefined) return undefined;
  const { view } = client;
  const startedAt = isViewOf(view, 'service')
    ? view.state.deployments[0]?.createdAt
    : isViewOf(view, 'function')
      ? view.state.modifiedAt
      : undefined;
  return startedAt === undefined ? undefined : { client, error, startedAt, change: findChange(client, error) };
}

const describeStart = ({ resource }: AwsComponent, startedAt: Instant, conclusion: string): Evidence => ({
  from: { label: formatAwsRef(resource) },
  message: `${resource.name} was last deployed at ${formatUtcMinute(startedAt)}, ${conclusion}`,
});

/** A process reads a secret when it starts. If it is older than the present password, a new one may get that. */
export const explainOutdatedPassword: Explainer<Component> = (failure) => {
  const refusal = failure.hasImpact ? findRefusal(failure) : undefined;
  if (refusal === undefined) return undefined;
  const { client, error, startedAt, change } = refusal;
  if (change === undefined || startedAt >= change.at) return undefined;
  const { view, resource } = client;
  const [name, server] = [resource.name, change.ref.name];
  const literal = findLiteralPassword(view);
  return {
    cause: credentialsOutdated,
    object: resource,
    title: `${server} refuses the earlier password that ${name} still uses`,
    confidence: 'likely',
    evidence: [
      quoteError(failure, error),
      { from: { label: formatAwsRef(change.ref) }, message: `${server}: ${formatEvent(change)}` },
      describeStart(client, startedAt, 'before the password changed'),
    ],
    facts: { dependency: server, canRedeploy: literal === undefined && isViewOf(view, 'service') },
    recommendations: [
      {
        id: 'secret.rotate',
        message: `Make sure that ${literal ? `the variable ${literal}` : 'the secret'} of ${name} has the present password of ${server}, and deploy ${name} again`,
      },
    ],
  };
};

/** Says when the tasks of a service read their secrets, if its password is refused and no change of that is known. */
export function listRefusedTasks(failure: Failure): Lead[] {
  const refusal = findRefusal(failure);
  if (refusal === undefined || refusal.change !== undefined) return [];
  const { client, startedAt } = refusal;
  // Only a task definition has secrets.
  if (listEntries(client.view, 'secrets').length === 0) return [];
  const evidence = describeStart(client, startedAt, 'and reads its secrets only when a task starts');
  return [{ evidence, option: { id: 'ecs.redeploy', target: client.resource, params: {} } }];
}
