// Names the change of an IAM policy or a security group that an error calls for. Mendgate never makes either.

import { toStrings } from '../../../contracts/aws/resource-types/action.ts';
import { getMessage, isTimeout } from '../../evidence/logs/error-kinds.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import type { RunningFailure } from './explanation.ts';

/** @see https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot_access-denied.html */
const denial = {
  role: /:assumed-role\/([\w+=,.@-]{1,64})\//,
  action: /not authorized to perform:? ([\w-]{1,50}:\w{1,80})/,
  resource: /on resource:? \\?"?(arn:[\w:/.*+=@-]{1,300})/,
  missing: /because no ([A-Za-z -]{1,40}) allows/,
  explicit: /with an explicit deny(?: in (an? [A-Za-z -]{1,30}?(?:policy|boundary)))?/,
};

/** Returns the advice for a call that IAM denies, or that a security group may drop. */
export const adviseOnAwsAccess = (failure: RunningFailure): string | undefined =>
  adviseOnPolicy(failure) ?? adviseOnSecurityGroup(failure);

function adviseOnPolicy({ error }: RunningFailure): string | undefined {
  const text = error ? getMessage(error) : '';
  const [role, action, resource, missing] = [denial.role, denial.action, denial.resource, denial.missing].map(
    (pattern) => pattern.exec(text)?.[1],
  );
  if (action === undefined) return undefined;
  const request = `${action}${resource ? ` on ${resource}` : ''}${role ? ` for role ${role}` : ''}`;
  const [isExplicit, policy = 'the policy that has it'] = denial.explicit.exec(text) ?? [];
  const write = isExplicit
    ? `Remove the deny of ${request} from ${policy}`
    : `Allow ${request}, in ${/^[^aeiou]/i.test(missing ?? '') ? 'a' : 'an'} ${missing ?? 'IAM policy'}`;
  return `${write}, if the call is intended`;
}

/** A security group drops packets, so the client times out while its server shows nothing. */
export function adviseOnSecurityGroup({ source, error, callee }: RunningFailure): string | undefined {
  const server = callee?.component;
  if (!error || !isTimeout(error) || !server || !isAwsComponent(server) || !isAwsComponent(source)) return undefined;
  const [from, to] = [source, server].map(({ view }) => toStrings(view.settings?.securityGroups).join(' or '));
  if (!from || !to) return undefined;
  const port = callee.address.port ?? ('port' in server.view.state ? server.view.state.port : undefined);
  return `Check that security group ${to} of ${server.resource.name} admits ${from}${port ? ` on port ${port}` : ''}. If it does not, add that inbound rule`;
}
