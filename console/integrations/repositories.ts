import { formatIssues } from '../../src/contracts/common/errors.ts';
import {
  ConnectRepositoryRequest,
  formatMapping,
  GitProvider,
  parseMapping,
  type Repository,
  SourceMapping,
} from '../../src/contracts/gitops/repository.ts';
import { api } from '../api/client.ts';
import { isOwner } from '../app/session.ts';
import type { Field } from '../components/form-dialog.tsx';
import type { Form, Integration } from './integration.ts';

export const repositoryIntegration: Integration = {
  title: 'Git repositories',
  noun: 'repository',
  description: 'A fix for an Argo CD or Flux workload that is defined in one of these becomes a pull request.',
  isVisible: isOwner,
  load: async () => ({
    items: (await api.call('list-repositories')).items.map((item) => ({
      name: item.id,
      details: [item.provider, item.url, ...item.mappings.map(describeMapping)],
      targets: [`repository ${item.url}`],
      edit: buildForm(item),
      remove: {
        warning: `Mendgate will no longer open or follow pull requests in ${item.url}. Revoke its token at the provider too.`,
        submit: () => api.call('disconnect-repository', { params: { repository: item.id } }),
      },
    })),
    add: buildForm(),
    test: async (repository) => [await api.call('test-repository', { params: { repository } })],
  }),
};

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

const urlField: Field = {
  name: 'url',
  label: 'URL',
  description: 'Such as https://github.com/acme/deploy.',
  required: true,
  validate: (url) => ConnectRepositoryRequest.shape.url.safeParse(url.trim()).error?.issues[0]?.message,
};

const buildForm = (current?: Repository): Form => ({
  types: GitProvider.options,
  describeType: () => 'For Forgejo, choose gitea.',
  saved: current && { type: current.provider, mappings: current.mappings.map(formatMapping).join('\n') },
  listFields: () => [
    ...(current ? [] : [urlField]),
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
      multiline: true,
      validate: validateMappings,
    },
  ],
  save: ({ name, type, url = current?.url, token, mappings }) =>
    api.call('connect-repository', {
      params: { repository: name },
      body: { provider: type, url, token, mappings: parseMappings(mappings) } as ConnectRepositoryRequest,
    }),
});
