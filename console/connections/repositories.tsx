import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { formatIssues } from '../../src/contracts/common/errors.ts';
import {
  ConnectRepositoryRequest,
  formatMapping,
  GitProvider,
  parseMapping,
  type Repository,
  RepositoryId,
  SourceMapping,
} from '../../src/contracts/gitops/repository.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { confirm, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** Lets owners manage and test the Git repositories in which Mendgate opens pull requests. */
export function RepositoriesPage(): ReactNode {
  const query = useQuery({
    queryKey: queryKeys.repositories,
    queryFn: async ({ signal }) => (await api.call('list-repositories', { signal })).items,
  });
  const edit = (current?: Repository) => (onClose: () => void) => (
    <RepositoryDialog current={current} existing={query.data ?? []} onClose={onClose} />
  );
  return (
    <ResourceTable
      variant="h1"
      title="Git repositories"
      description="A fix for a workload that is defined in one of these becomes a pull request."
      empty="No repositories"
      hint="Add one to fix Argo CD and Flux workloads through pull requests."
      query={query}
      getName={({ id }) => id}
      columns={{
        Name: ({ id }) => id,
        Provider: ({ provider }) => provider,
        URL: ({ url }) => url,
        Mappings: ({ mappings }) =>
          mappings.length === 0
            ? '-'
            : mappings.map((mapping) => (
                <div key={formatMapping(mapping)}>
                  <InlineText text={describeMapping(mapping)} />
                </div>
              )),
      }}
      create={{ 'Add repository': edit() }}
      test={async (repository) => [await api.call('test-repository', { params: { repository } })]}
      edit={(item) => ({
        Edit: edit(item),
        Remove: confirm(
          'Remove repository',
          `Mendgate will no longer open or follow pull requests in ${item.url}. Revoke its token at the provider too.`,
          () => api.call('disconnect-repository', { params: { repository: item.id } }),
        ),
      })}
    />
  );
}

function describeMapping({ cluster, namespace, name, path, branch, valueFiles = [] }: SourceMapping): string {
  const objects = [cluster, namespace, name].filter(Boolean).join('/');
  const values = valueFiles.length > 0 ? ` with ${valueFiles.join(', ')}` : '';
  return `${objects} is defined in ${path}${values}${branch ? ` on ${branch}` : ''}`;
}

const parseMappings = (text = ''): object[] =>
  text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map(parseMapping);

function validateMappings(text: string): string | undefined {
  const errors = parseMappings(text).map((mapping) => SourceMapping.safeParse(mapping).error);
  const error = errors.find(Boolean);
  return error && `Mapping ${errors.indexOf(error) + 1}: ${formatIssues(error)}`;
}

function RepositoryDialog(props: {
  current: Repository | undefined;
  existing: readonly Repository[];
  onClose(): void;
}): ReactNode {
  const { current, existing, onClose } = props;
  const identity: Field[] = [
    {
      name: 'id',
      label: 'Name',
      required: true,
      validate: (id) =>
        existing.some((item) => item.id === id)
          ? 'This name is in use.'
          : RepositoryId.safeParse(id).error?.issues[0]?.message,
    },
    {
      name: 'provider',
      label: 'Provider',
      description: 'For Forgejo, choose gitea.',
      options: GitProvider.options,
      initial: 'github',
    },
    {
      name: 'url',
      label: 'URL',
      description: 'Such as https://github.com/acme/deploy.',
      required: true,
      validate: (url) => ConnectRepositoryRequest.shape.url.safeParse(url.trim()).error?.issues[0]?.message,
    },
  ];
  const fields: Field[] = [
    ...(current ? [] : identity),
    {
      name: 'token',
      label: 'Token',
      description: `It must be able to push branches and open pull requests. ${current ? 'Leave it empty to keep the stored one.' : 'It is never shown again.'}`,
      required: current === undefined,
      secret: true,
    },
    {
      name: 'mappings',
      label: 'Mappings',
      description:
        'Only needed if the cluster has no Argo CD or Flux object that names the source. One on each line, such as cluster=prod,namespace=shop,path=overlays/prod. Optional keys: name, branch, values.',
      initial: current?.mappings.map(formatMapping).join('\n'),
      multiline: true,
      validate: validateMappings,
    },
  ];
  const save = ({
    id = current?.id ?? '',
    provider = current?.provider,
    url = current?.url,
    token,
    mappings,
  }: FormValues) =>
    api.call('connect-repository', {
      params: { repository: id },
      body: { provider, url, token, mappings: parseMappings(mappings) } as ConnectRepositoryRequest,
    });
  return (
    <FormDialog
      title={current ? `Update ${current.id}` : 'Add repository'}
      fields={fields}
      submit={save}
      onClose={onClose}
    />
  );
}
