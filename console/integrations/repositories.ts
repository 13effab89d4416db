import { formatIssues } from '../../src/contracts/common/errors.ts';
import {
  ConnectRepositoryRequest,
  formatMapping,
  GitProvider,
  parseMapping,
  ReadingAccess,
  type Repository,
  SourceMapping,
} from '../../src/contracts/gitops/repository.ts';
import { describeUses } from '../../src/views/gitops/repository.ts';
import { api } from '../api/client.ts';
import { isOwner } from '../app/session.ts';
import { type Field, splitChoices, splitList } from '../components/form-dialog.tsx';
import type { Form, Integration } from './integration.ts';
import { loadForm } from './integration.ts';

export const repositoryIntegration: Integration = {
  title: 'Git repositories',
  noun: 'repository',
  description:
    'Incidents show the commits of a release and, if you allow it, the model reads their code. A fix for an Argo CD or Flux workload becomes a pull request.',
  isVisible: isOwner,
  load: async () => ({
    items: (await api.call('list-repositories')).items.map((item) => ({
      name: item.id,
      details: [item.provider, item.url, ...describeUses(item), ...item.mappings.map(describeMapping)],
      targets: [`repository ${item.url}`],
      edit: () => loadForm(api.callWithEtag('get-repository', { params: { repository: item.id } }), buildForm),
      remove: {
        warning: `Mendgate will no longer read ${item.url}, or open or follow pull requests in it. Revoke its tokens at the provider too.`,
        submit: (ifMatch) => api.call('disconnect-repository', { params: { repository: item.id }, ifMatch }),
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

const splitLines = (text = ''): string[] => text.split('\n').flatMap((line) => line.trim() || []);
const parseMappings = (text?: string): object[] => splitLines(text).map(parseMapping);
const parsePaths = (text?: string): string[] => splitLines(text).map((path) => path.replace(/\/$/, ''));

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

const usesField: Field = {
  name: 'uses',
  label: 'Use it to',
  required: true,
  multiple: true,
  initial: 'pull-requests',
  choices: [
    { value: 'pull-requests', label: 'Open pull requests' },
    { value: 'reading', label: 'Read code', description: 'The model can read masked diffs and files.' },
  ],
};

const createTokenField = (name: string, label: string, description: string, isStored: boolean): Field => ({
  name,
  label,
  description: `${description} ${isStored ? 'Leave it empty to keep the stored one.' : 'It is never shown again.'}`,
  required: !isStored,
  secret: true,
});

const listPullRequestFields = (isStored: boolean): Field[] => [
  createTokenField('token', 'Token', 'It must be able to push branches and open pull requests.', isStored),
  {
    name: 'mappings',
    label: 'Mappings',
    description:
      'Only needed if the cluster has no Argo CD or Flux object that names the source. One on each line, such as cluster=prod,namespace=shop,path=overlays/prod. Optional keys: name, branch, values.',
    multiline: true,
    validate: validateMappings,
  },
];

const listReadingFields = (isStored: boolean): Field[] => [
  {
    ...createTokenField('readToken', 'Read-only token', 'A token that can write is refused.', isStored),
    path: 'reading.token',
  },
  {
    name: 'projects',
    feature: 'projects',
    label: 'Projects that may read it',
    description: 'Separated by commas, or * for all. If it is empty, only incidents without a project may.',
  },
  {
    name: 'paths',
    label: 'Paths that may be read',
    description: 'One file or directory on each line, such as services/cart. Leave it empty for all.',
    multiline: true,
    validate: (text) => ReadingAccess.shape.paths.safeParse(parsePaths(text)).error?.issues[0]?.message,
  },
];

function buildForm(current?: Repository): Form {
  const stored = [current && !current.isReadOnly && 'pull-requests', current?.reading && 'reading'].filter(Boolean);
  const initialUses = current ? stored.join(',') : usesField.initial;
  return {
    types: GitProvider.options,
    describeType: () => 'For Forgejo, choose gitea.',
    saved: current && {
      type: current.provider,
      uses: initialUses,
      mappings: current.mappings.map(formatMapping).join('\n'),
      projects: current.reading?.projects.join(', '),
      paths: current.reading?.paths.join('\n'),
    },
    listFields: ({ uses = initialUses }) => [
      ...(current ? [] : [urlField]),
      usesField,
      ...(splitChoices(uses).includes('pull-requests') ? listPullRequestFields(stored.includes('pull-requests')) : []),
      ...(splitChoices(uses).includes('reading') ? listReadingFields(stored.includes('reading')) : []),
    ],
    save({ name, type, url = current?.url, uses, token, mappings, readToken, projects, paths }, precondition) {
      const reading = { token: readToken, projects: splitList(projects), paths: parsePaths(paths) };
      const body = {
        provider: type,
        url,
        token: splitChoices(uses).includes('pull-requests') ? token : null,
        mappings: parseMappings(mappings),
        reading: splitChoices(uses).includes('reading') ? reading : null,
      };
      return api.call('connect-repository', {
        params: { repository: name },
        body: body as ConnectRepositoryRequest,
        ...precondition,
      });
    },
  };
}
