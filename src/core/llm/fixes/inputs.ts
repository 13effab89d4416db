// Asks an approver for a value that a model may not write. The question and its candidates come from the objects'
// structure, so that no text of a model or a log can pose as either.

import editDistance from 'damerau-levenshtein';
import type { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { PlanInput, Target } from '../../../contracts/remediation/plan.ts';
import { truncateText } from '../../../text/text.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { listReferences } from '../../actions/consumers.ts';
import { findTarget, listKnown } from '../../actions/edit.ts';
import type { FieldPatch } from '../../actions/patch-object.ts';
import { nameField, parsePath, readField } from '../../actions/patch-path.ts';
import { findWorkload, getRevisions } from '../../actions/workloads/workload.ts';
import { type Identity, listIdentities } from '../../evidence/cluster/configuration/identities.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** A value, and where it was found. */
type Found = [value: string, source: string];

interface Question {
  cluster: ClusterState;
  target: Target;
  object: KubeObject | undefined;
  /** The keys of the field's path, joined with dots. */
  path: string;
}

/** What a field holds in plain words, and where its possible values are. The first match decides. */
const questions: [path: RegExp, what: string, find: (question: Question) => Found[]][] = [
  [/\.image$/, 'the image', listEarlierImages],
  [/\.(?:command|args)\b/, 'the command', listMountedFiles],
  [/secret(?:Key)?Ref\.name$|\.secretName$|imagePullSecrets.*name$/, 'the name of the Secret', listUsed('Secret')],
  [/configMap(?:KeyRef|Ref)?\.name$/, 'the name of the ConfigMap', listNames('ConfigMap')],
  [/\.serviceAccountName$/, 'the name of the ServiceAccount', listNames('ServiceAccount')],
  [/\.claimName$/, 'the name of the PersistentVolumeClaim', listNames('PersistentVolumeClaim')],
  [/^spec\.selector\./, 'the label of the pods that get the requests', listLabelValues],
  [/\.(?:service|backendRefs\.[^.]+)\.name$/, 'the name of the Service', listNames('Service')],
];
const maxSuggestions = 5;

/** Describes the value that an approver must enter for an edit, with the candidates that resemble the present one first. */
export function toPlanInput(name: string, edit: FieldPatch, target: Target, cluster: ClusterState): PlanInput {
  const found = findTarget({ cluster, target });
  const object = 'object' in found ? found.object : undefined;
  const keys = parsePath(target.kind, edit.path);
  const question = { cluster, target, object, path: keys.join('.').replace(/[[\]]/g, '') };
  const current = edit.replace ?? (object && readField(object, edit.path));
  const text = truncateText(typeof current === 'string' ? current : (JSON.stringify(current) ?? ''), 200);
  const [, what, find] = questions.find(([pattern]) => pattern.test(question.path)) ?? [];
  const container = /ontainers\.([^.]+)\./.exec(question.path)?.[1];
  const place = `${container ? `container ${container} of ` : ''}${formatResource(target)}`;
  const subject = what === undefined ? `the value of ${nameField(keys)}` : what;
  const now = edit.replace === undefined ? `It is ${text ? `"${text}"` : 'not set'} now` : `It replaces "${text}"`;
  const type = typeof current === 'number' ? 'integer' : typeof (current ?? '') === 'string' ? 'string' : 'json';
  const candidates = (find?.(question) ?? listHosts(question, text))
    .filter(([value]) => type === 'string' && value !== text)
    .toSorted(([a], [b]) => editDistance(a, text).relative - editDistance(b, text).relative);
  const sources = Object.fromEntries([...new Map(candidates)].slice(0, maxSuggestions));
  const suggestions = Object.keys(sources);
  return {
    name,
    type,
    description: `Enter ${subject} for ${place}. ${now}`,
    ...(suggestions.length > 0 && { suggestions, sources }),
  };
}

function listNames(kind: Kind) {
  return ({ cluster, target }: Question): Found[] =>
    listKnown(cluster, kind, target.namespace).map((item) => [item.metadata.name, formatResource(toTarget(item))]);
}

/** Mendgate cannot list Secrets, so it knows only those that workloads refer to. */
function listUsed(kind: Identity['kind']) {
  return ({ cluster, target }: Question): Found[] =>
    listWorkloadSummaries(cluster, target.namespace).flatMap(({ object, template }) =>
      listIdentities(template)
        .filter((item) => item.kind === kind)
        .map(({ name }): Found => [name, `a reference in ${formatResource(toTarget(object))}`]),
    );
}

function listEarlierImages({ cluster, target }: Question): Found[] {
  const workload = findWorkload({ cluster, target });
  return ('refused' in workload ? [] : getRevisions(cluster, workload).earlier).flatMap(({ number, template }) =>
    template.spec.containers.flatMap(({ image }): Found[] => (image ? [[image, `revision ${number}`]] : [])),
  );
}

function listMountedFiles({ cluster, target, object }: Question): Found[] {
  return listKnown(cluster, 'ConfigMap', target.namespace)
    .filter(({ metadata }) => listReferences(object?.spec, metadata.name).length > 0)
    .flatMap((item) => Object.keys(asRecord(item.data)).map((key): Found => [key, formatResource(toTarget(item))]));
}

function listLabelValues({ cluster, target, path }: Question): Found[] {
  return listWorkloadSummaries(cluster, target.namespace).flatMap(({ object, labels }): Found[] => {
    const value = labels[path.slice('spec.selector.'.length)];
    return value === undefined ? [] : [[value, formatResource(toTarget(object))]];
  });
}

/** Offers the Services for a value that is no more than a host. */
const listHosts = (question: Question, current: string): Found[] =>
  /^[a-z][\w.-]*$/.test(current) && !/^(?:true|false|on|off|yes|no)$/.test(current)
    ? listNames('Service')(question)
    : [];
