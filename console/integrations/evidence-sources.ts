import {
  type EvidenceSourceType,
  formatOptionValue,
  parseOptionValue,
  type SourceOption,
  type StoredSource,
} from '../../src/contracts/diagnosis/evidence-sources.ts';
import { formatSourceOptions, formatSourceScope } from '../../src/views/diagnosis/evidence-sources.ts';
import { api } from '../api/client.ts';
import { isOwner } from '../app/session.ts';
import { type Field, type FormValues, splitList } from '../components/form-dialog.tsx';
import type { Form, Integration } from './integration.ts';
import { loadForm } from './integration.ts';

export const evidenceSourceIntegration: Integration = {
  title: 'Evidence sources',
  noun: 'evidence source',
  description: 'The metrics and stored logs that investigations read.',
  isVisible: isOwner,
  testsOnSave: true,
  async load() {
    const { items, types } = await api.call('list-evidence-sources');
    const projects = (await api.call('list-projects')).items.map(({ id }) => id);
    return {
      items: items.map((item) => ({
        name: item.name,
        details: [item.config.type, formatSourceOptions(item), formatSourceScope(item)],
        edit: () =>
          loadForm(api.callWithEtag('get-evidence-source', { params: { source: item.name } }), (current) =>
            buildForm(types, projects, current),
          ),
        remove: {
          warning: `Investigations will no longer read ${item.name}. Its credential is deleted.`,
          submit: (ifMatch) => api.call('delete-evidence-source', { params: { source: item.name }, ifMatch }),
        },
      })),
      add: buildForm(types, projects),
      test: async (source) => [await api.call('test-evidence-source', { params: { source } })],
    };
  },
};

/** Keeps what was entered for one type from appearing in the fields of another. */
const toFieldName = (type: string, option: string) => `${type}.${option}`;

function toLabel(name: string): string {
  const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return words
    .replace(/\b(url|ui|id|aws|eks|api|arn)\b/g, (word) => word.toUpperCase())
    .replace(/^./, (first) => first.toUpperCase());
}

const formats: Partial<Record<SourceOption['kind'], string>> = { list: 'Separated by commas.', json: 'As JSON.' };

function toField(type: string, option: SourceOption, value: unknown): Field {
  const { name, kind, description, isRequired, choices = kind === 'boolean' ? ['true', 'false'] : undefined } = option;
  return {
    name: toFieldName(type, name),
    path: name,
    label: toLabel(name),
    description: [description.replace(/([^.])$/, '$1.'), formats[kind]].filter(Boolean).join(' '),
    initial: value === undefined ? option.default : formatOptionValue(value),
    required: isRequired,
    multiline: kind === 'json',
    ...(choices && {
      options: choices,
      ...(!isRequired && option.default === undefined && { blankOption: 'Not set' }),
    }),
  };
}

function buildCredentialFields(
  { type, credential }: EvidenceSourceType,
  isStored: boolean,
  edits: FormValues,
): Field[] {
  if (credential === undefined) return [];
  const note = isStored
    ? 'Leave it empty to keep the stored one, unless the address changes.'
    : 'It is never shown again.';
  const value: Field = {
    name: toFieldName(type, 'credential'),
    path: 'credential',
    label: 'Credential',
    description: `${credential.description}. ${note}`,
    required: credential.isRequired && !isStored,
    secret: true,
  };
  if (!isStored || credential.isRequired) return [value];
  const choice: Field = { name: 'stored', label: 'Stored credential', initial: 'keep', options: ['keep', 'remove'] };
  return edits.stored === 'remove' ? [choice] : [choice, value];
}

const clustersField: Field = {
  name: 'clusters',
  label: 'Clusters',
  description: 'The clusters that it has data about, separated by commas. Leave it empty for all incidents.',
};

/** The fields come from the server's definition of each type. */
function buildForm(types: readonly EvidenceSourceType[], projects: string[], current?: StoredSource): Form {
  const findType = (name: string) => types.find(({ type }) => type === name);
  const projectField: Field = { name: 'project', label: 'Project', options: projects, blankOption: 'All projects' };
  return {
    types: types.map(({ type }) => type),
    describeType: (type) => findType(type)?.description,
    saved: current && { ...current, type: current.config.type },
    listFields(values) {
      const definition = findType(values.type);
      if (definition === undefined) return [];
      return [
        ...definition.options.map((option) => toField(values.type, option, current?.config[option.name])),
        ...buildCredentialFields(definition, current?.hasCredential === true, values),
        ...(projects.length > 0 || current?.project ? [projectField] : []),
        clustersField,
      ];
    },
    save({ name, type, project, clusters, stored, ...values }, precondition) {
      const entered = (findType(type)?.options ?? []).flatMap((option) => {
        const text = values[toFieldName(type, option.name)];
        return text === undefined ? [] : [[option.name, parseOptionValue(option, text)]];
      });
      const body = {
        config: { ...Object.fromEntries(entered), type },
        credential: stored === 'remove' ? null : values[toFieldName(type, 'credential')],
        project,
        clusters: splitList(clusters),
      };
      return api.call('put-evidence-source', { params: { source: name }, body, ...precondition });
    },
  };
}
