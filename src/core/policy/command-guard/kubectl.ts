// What Mendgate knows about kubectl. The guard, the judge of a model's commands and runbook drafting all read this table.
// Source: `kubectl help` and `kubectl api-resources` of version 1.34.

import { kinds } from '../../../contracts/kubernetes/core.ts';
import { parseOptionList } from './patterns.ts';

/** A subcommand. Its lists of options have the notation of {@link parseOptionList}. */
interface Subcommand {
  /** Set if it changes nothing, whichever options it has. */
  isRead?: true;
  /** The type of the objects that its operands name, or `operand` if they have the form `TYPE NAME` or `TYPE/NAME`. */
  type?: string;
  /** The options that use no local file and stay in one namespace. A model can use only the subcommands that have this list. */
  options?: string;
  /** Its other common options. */
  others?: string;
}

const files = 'filename/f= kustomize/k= recursive/R';
const printing = 'output/o= template=';
const everywhere = 'all-namespaces/A';
const terminal = 'stdin/i tty/t quiet/q';

const read = (type: string | undefined, options: string, others = ''): Subcommand => ({
  isRead: true,
  ...(type && { type }),
  options,
  others,
});
const write = (type: string, options = '', others = ''): Subcommand => ({ type, options, others });

/** The subcommands, by the words that select them. */
export const subcommands: Readonly<Record<string, Subcommand>> = {
  get: read(
    'operand',
    'output/o= selector/l= field-selector= sort-by= label-columns/L= show-labels no-headers ignore-not-found',
    `${files} ${everywhere} template= watch/w watch-only`,
  ),
  describe: read('operand', 'selector/l= show-events', `${files} ${everywhere}`),
  logs: read(
    'pod',
    'container/c= previous/p tail= since= since-time= limit-bytes= timestamps all-containers all-pods prefix',
    'follow/f selector/l= pod-running-timeout=',
  ),
  events: read(undefined, 'for= types= no-headers', `${printing} ${everywhere} watch/w`),
  top: read('operand', 'containers selector/l= sort-by= no-headers', `${everywhere} field-selector=`),
  wait: read('operand', 'for= timeout= selector/l=', `filename/f= recursive/R ${everywhere} all`),
  'auth can-i': read(undefined, 'list subresource=', everywhere),
  'rollout status': read('operand', 'timeout= revision=', `${files} selector/l= watch/w`),
  'rollout history': read('operand', 'revision=', `${files} ${printing} selector/l=`),
  'auth whoami': { isRead: true },
  'api-resources': { isRead: true },
  'api-versions': { isRead: true },
  'cluster-info': { isRead: true },
  diff: { isRead: true, others: `${files} server-side` },
  explain: { isRead: true },
  options: { isRead: true },
  version: { isRead: true },

  exec: write('pod', `container/c= ${terminal}`, 'pod-running-timeout='),
  run: write('pod', `image= restart= command env= labels/l= rm attach ${terminal}`, 'pod-running-timeout='),
  patch: write('operand', 'patch/p= type= subresource=', `${files} ${printing}`),
  label: write('operand', 'overwrite', `${files} selector/l= all`),
  annotate: write('operand', 'overwrite', `${files} selector/l= all`),
  taint: write('operand', 'overwrite', 'selector/l= all'),
  scale: write('operand', 'replicas= current-replicas= timeout=', `${files} selector/l= all`),
  autoscale: write('operand', 'min= max= cpu= memory= cpu-percent= name=', files),
  expose: write('operand', 'port= target-port= name= protocol= selector= labels/l=', files),
  delete: write(
    'operand',
    'force grace-period= now wait cascade=? timeout= ignore-not-found',
    `${files} ${everywhere} selector/l= field-selector= all`,
  ),
  cordon: write('node', '', 'selector/l='),
  uncordon: write('node', '', 'selector/l='),
  drain: write('node', 'ignore-daemonsets delete-emptydir-data grace-period= timeout=', 'force selector/l='),
  'rollout restart': write('operand', '', `${files} selector/l=`),
  'rollout undo': write('operand', 'to-revision=', files),
  'rollout pause': write('operand', '', files),
  'rollout resume': write('operand', '', files),
  'create configmap': write('configmap', 'from-literal='),
  'create secret generic': write('secret', 'from-literal= type='),
  'create job': write('job', 'from='),
  'create service clusterip': write('service', 'tcp= clusterip='),
  'create serviceaccount': write('serviceaccount'),
  'create role': write('role', 'verb= resource= resource-name='),
  'create rolebinding': write('rolebinding', 'role= clusterrole= serviceaccount='),
  'create quota': write('quota', 'hard= scopes='),
  'create poddisruptionbudget': write('poddisruptionbudget', 'selector= min-available= max-unavailable='),
  'create priorityclass': write('priorityclass', 'value= description= preemption-policy='),
  'create ingress': write('ingress', 'rule= class= annotation= default-backend='),
  apply: { others: `${files} server-side` },
  ...Object.fromEntries(
    `alpha attach certificate completion config convert cp debug edit kuberc kustomize plugin port-forward proxy replace
    rolling-update set`
      .split(/\s+/)
      .map((name) => [name, {}]),
  ),
};

/** The options that every subcommand has. */
export const globalOptions = parseOptionList(
  'namespace/n= context= cluster= kubeconfig= request-timeout= as= as-group= user= v/v= insecure-skip-tls-verify',
);

/**
 * Declares the options for the guard's parser: those of the subcommands that start with a word, or else those of all. A
 * spelling that takes a value in only some of them is left out, so that the next word counts as ambiguous.
 */
export function declareOptions(verb?: string): { valueOptions: string; flags: string } {
  const own = Object.entries(subcommands).filter(([words]) => words.split(' ')[0] === verb);
  const options = (own.length > 0 ? own : Object.entries(subcommands)).flatMap(([, { options, others }]) =>
    parseOptionList(`${options ?? ''} ${others ?? ''}`),
  );
  const spell = (value: 'required' | 'none') =>
    new Set(
      [...globalOptions, ...options].filter((option) => option.value === value).flatMap(({ spellings }) => spellings),
    );
  const [values, flags] = [spell('required'), spell('none')];
  return { valueOptions: [...values.difference(flags)].join(' '), flags: [...flags.difference(values)].join(' ') };
}

/** Finds the subcommand that some operands start with. */
export function findSubcommand(operands: readonly string[]): (Subcommand & { length: number }) | undefined {
  const entries = Object.entries(subcommands).map(([key, subcommand]) => [key.split(' '), subcommand] as const);
  const [words, subcommand] = entries.find(([words]) => words.every((word, index) => operands[index] === word)) ?? [];
  return words && { ...subcommand, length: words.length };
}

/** The built-in kinds that are not collected as evidence. */
const uncollectedKinds = {
  Secret: { group: '', plural: 'secrets', namespaced: true },
  Endpoints: { group: '', plural: 'endpoints', namespaced: true },
  CustomResourceDefinition: { group: 'apiextensions.k8s.io', plural: 'customresourcedefinitions', namespaced: false },
};

/** The short names of the built-in types. */
export const shortNames: ReadonlyMap<string, string> = new Map(
  Object.entries({
    po: 'pod',
    svc: 'service',
    ev: 'event',
    no: 'node',
    ns: 'namespace',
    sa: 'serviceaccount',
    cm: 'configmap',
    ep: 'endpoints',
    pv: 'persistentvolume',
    pvc: 'persistentvolumeclaim',
    quota: 'resourcequota',
    limits: 'limitrange',
    deploy: 'deployment',
    rs: 'replicaset',
    sts: 'statefulset',
    ds: 'daemonset',
    hpa: 'horizontalpodautoscaler',
    cj: 'cronjob',
    pdb: 'poddisruptionbudget',
    ing: 'ingress',
    netpol: 'networkpolicy',
    sc: 'storageclass',
    pc: 'priorityclass',
    crd: 'customresourcedefinition',
    crds: 'customresourcedefinition',
  }),
);

/** Splits a type as kubectl writes it, and finds its kind if that is built in. */
export function parseKubectlType(type: string) {
  const [resource = '', ...qualifiers] = type.toLowerCase().split('.');
  const singular = shortNames.get(resource) ?? resource;
  const group = qualifiers.filter((part, index) => index > 0 || !/^v\d/.test(part)).join('.');
  // kubectl also accepts the beginning of a group's name.
  const [kind, { namespaced } = { namespaced: undefined }] =
    Object.entries({ ...kinds, ...uncollectedKinds }).find(
      ([kind, known]) => [kind.toLowerCase(), known.plural].includes(singular) && known.group.startsWith(group),
    ) ?? [];
  return { resource: singular, group, kind, namespaced };
}
