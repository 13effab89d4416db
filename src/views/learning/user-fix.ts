import type { UserFix } from '../../contracts/learning/user-fix.ts';
import { formatResource } from '../common/resource.ts';
import { attemptLabels } from '../incidents/lifecycle.ts';

/** Describes a fix in one line, without its changes. */
export const formatUserFix = ({ title, ranBy = 'a user', resource, incident, at, outcome }: UserFix): string =>
  `"${title}": ${attemptLabels[outcome].name} (run by ${ranBy} on ${formatResource(resource)}, ${at.slice(0, 10)}, incident ${incident})`;
