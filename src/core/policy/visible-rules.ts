// A member of projects reads only the approval rules that can apply to those, because the others name what is not theirs.
// Only an owner can save a setting, and no owner is limited to projects, so nobody saves a part in place of the whole.

import type { Setting } from '../../contracts/api/settings.ts';
import type { User } from '../../contracts/auth/user.ts';
import {
  canAccessProject,
  findOwningProject,
  getProjectLimit,
  type Location,
} from '../../contracts/tenancy/project.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { listComparisons, mayHoldIn } from './conditions.ts';

/** The target of a plan without a location, such as that of a runbook. Every project can have one. */
const nowhere = { cluster: '', namespace: '' };

/** Returns the part of a setting that a user may read. */
export async function limitRules(store: Store, user: User, setting: Setting): Promise<Setting> {
  if (getProjectLimit(user) === undefined || (setting.name !== 'policy' && setting.name !== 'autonomy')) return setting;
  if ('problem' in setting)
    return { ...setting, document: {}, problem: `setting ${setting.name} is invalid, and an owner must correct it` };
  const projects = await listProjects(store, user.tenant);
  const isOwn = (location: Location) => canAccessProject(user, findOwningProject(projects, location));
  const places = [nowhere, ...projects.flatMap(({ id, scopes }) => (canAccessProject(user, id) ? scopes : []))];

  if (setting.name === 'autonomy') {
    const overrides = setting.document.overrides.filter(({ cluster, namespace }) =>
      places.some(
        (place) => (cluster ?? place.cluster) === place.cluster && (!namespace || isOwn({ ...place, namespace })),
      ),
    );
    return { ...setting, document: { ...setting.document, overrides } };
  }

  function mayApplyIn(when: string, place: Location): boolean {
    const named = listComparisons(when).flatMap(({ field, value }) => (field === 'target.namespace' ? value : []));
    const own = named.filter((namespace) => isOwn({ ...place, namespace }));
    if (place.namespace !== undefined || own.length === named.length) return mayHoldIn(when, place);
    // A project with a whole cluster lacks the namespaces of other projects. The empty name stands for all unnamed ones.
    return ['', ...own].some((namespace) => mayHoldIn(when, { ...place, namespace }));
  }
  const mayApply = ({ when = 'true' }: { when?: string | undefined }) =>
    places.some((place) => mayApplyIn(when, place));
  const policy = setting.document;
  const conditions = policy.conditions.filter(mayApply);
  const order = policy.order.filter((id) => conditions.some((condition) => condition.id === id));
  const [freezes, limits] = [policy.freezes?.filter(mayApply), policy.limits?.filter(mayApply)];
  return { ...setting, document: { ...policy, conditions, order, freezes, limits } };
}
