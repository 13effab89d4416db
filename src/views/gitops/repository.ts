import { everyProject, type Repository } from '../../contracts/gitops/repository.ts';

/** Says what Mendgate may do in a repository, in one phrase for each use. */
export function describeUses({ isReadOnly, reading }: Repository): string[] {
  const pullRequests = isReadOnly ? [] : ['pull requests'];
  if (reading === undefined) return pullRequests;
  const { projects, paths } = reading;
  const listed = projects.length === 0 ? 'incidents without a project' : `incidents of ${projects.join(', ')}`;
  const readers = projects.includes(everyProject) ? 'all incidents' : listed;
  return [...pullRequests, `${readers} can read ${paths.length === 0 ? 'all paths' : paths.join(', ')}`];
}

/** Says that a reported repository cannot be read. An unknown one must look the same as that of another project. */
export const describeUnreadable = (name: string): string =>
  `Repository ${name} is not connected, or not opened to this namespace's incidents, so they cannot list its commits. ` +
  'An owner can open it with `mendgate integrations set repository`.';
