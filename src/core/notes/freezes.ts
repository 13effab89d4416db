import type { User } from '../../contracts/auth/user.ts';
import type { Freeze, Policy } from '../../contracts/remediation/policy.ts';
import { canAccessProject, findOwningProject, getProjectLimit } from '../../contracts/tenancy/project.ts';
import { toSubjectCondition } from '../../views/notes/notes.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { listComparisons } from '../policy/conditions.ts';

/** Returns the workload or namespace that a freeze is for, if it can apply to nothing else. */
function findFrozenSubject({ when = 'true' }: Freeze) {
  const comparisons = listComparisons(when);
  const find = (name: string) => comparisons.find(({ field }) => field === `target.${name}`)?.value;
  const subject = { cluster: find('cluster'), namespace: find('namespace'), workload: find('name') };
  return subject.namespace !== undefined && toSubjectCondition(subject) === when ? subject : undefined;
}

/** Returns a policy without the freezes of services in other projects than a user's, which name them and their hours. */
export async function omitForeignFreezes(store: Store, user: User, policy: Policy): Promise<Policy> {
  if (policy.freezes === undefined || getProjectLimit(user) === undefined) return policy;
  const projects = await listProjects(store, user.tenant);
  const freezes = policy.freezes.filter((freeze) => {
    const subject = findFrozenSubject(freeze);
    const owner = subject && findOwningProject(projects, subject);
    return owner === undefined || canAccessProject(user, owner);
  });
  return { ...policy, freezes };
}
