import type { ProgramRule } from '../../../../contracts/config/guard.ts';
import { declareOptions, subcommands } from '../kubectl.ts';
import { splitWords } from '../patterns.ts';

/** A kubeconfig names a server, and can name a program to run. Only an administrator can write these. */
const untrustedKubeconfig = [
  '--kubeconfig=!/etc/*|/var/lib/kubelet/kubeconfig|/var/lib/rancher/*/agent/*.kubeconfig|~/.kube/*',
  '--kubeconfig=*..*',
];

const { reads = [], others = [] } = Object.groupBy(Object.keys(subcommands), (words) =>
  subcommands[words]?.isRead ? 'reads' : 'others',
);
/** Every subcommand of kubectl that is not in its `allow` list as a whole. */
const kubectlCommands = [...others, ...reads.filter((words) => words.includes(' '))]
  .map((words) => words.split(' ')[0])
  .join(' ');
const ocCommands = `${kubectlCommands} adm cancel-build ex extract get-token idle image import-image login logout new-*
  observe policy process project registry rollback rsh rsync sa secret secrets serviceaccounts start-build tag whoami`;

/** In `-n $NAMESPACE get pods`, an empty variable makes `pods` the subcommand. A plugin cannot follow an option. */
const listIncompleteForms = (commands: string) => [
  '$',
  `!${splitWords(commands).join('|')}`,
  // An empty variable makes `--` the namespace, so that the command's own options go to kubectl.
  'exec -n|--namespace=-- !-n|--namespace=!--',
];

const kubectl = {
  names: 'kubectl k',
  ignoreCase: true,
  metadataOnly: true,
  ...declareOptions(),
  allow: [
    ...reads,
    'config view|current-context|get-*',
    'plugin|krew list',
    'kustomize only:--load-restrictor',
    'apply view-last-applied',
    'apply --dry-run=client|server !--dry-run=!client|server',
    'drain|cordon|uncordon|scale --dry-run=client|server !--dry-run=!client|server',
    'argo rollouts get|list|status',
    'cnpg status',
  ],
  incomplete: listIncompleteForms(kubectlCommands),
  review: [
    '--profile-output|--profile|--log-file|--log-dir|--cache-dir|--kuberc',
    'cluster-info dump',
    ...untrustedKubeconfig,
    'get --raw ... */exec*|*%*',
  ],
  credentials: [
    'get ... secret|secrets|secret/*|secrets/* -o|--output|--template=!name|wide',
    'get ... secret.*|secrets.*|*,secret*|secret*,* -o|--output|--template=!name|wide',
    'describe ... secret|secrets|secret/*|secrets/*',
    'get ... */secrets*',
    'get --raw=*secret*|*%*',
    'get -f|-k|--filename -o|--output',
    '-o|--output=*-file=*',
    'config --raw|--flatten',
    'apply view-last-applied secret*',
    '-v|--v=!0|1|2|3|4|5|6|7',
  ],
  refuse: [
    'delete !pod|pods|po|pod/*|job|job/*',
    'delete --all|-A|--all-namespaces|-f|-k|--filename|--force|-l|--selector',
    'replace --force',
    'apply --prune',
    'create clusterrolebinding',
  ],
  wraps: ['exec * --'],
  server: { options: '-s --server' },
} satisfies ProgramRule;

/** Kubernetes and container tools. */
export const containerRules: ProgramRule[] = [
  kubectl,
  {
    ...kubectl,
    names: 'oc',
    allow: [
      ...kubectl.allow,
      'status|projects',
      'project $',
      'whoami only:--show-server|--show-context|--show-console',
      'adm top|node-logs',
      'adm upgrade $ only:--include-not-recommended',
      'adm upgrade status $',
      'adm policy who-can',
    ],
    incomplete: listIncompleteForms(ocCommands),
    review: [...kubectl.review, '--config', 'rsh -f|--filename'],
    credentials: [...kubectl.credentials, '--loglevel=!0|1|2|3|4|5|6|7'],
    wraps: [...kubectl.wraps, 'rsh *'],
  },
  {
    names: 'helm',
    valueOptions: '-n --namespace --kube-context --kubeconfig -o --output',
    flags: '--debug -A --all-namespaces',
    allow: [
      'list|ls|status|history|hist|version|env|search|show|inspect|lint|template|get',
      'repo|plugin|dependency|dep list|ls',
    ],
    review: ['--post-renderer|--output-dir|--dependency-update', ...untrustedKubeconfig],
    // A release contains its Secrets and the values that they were made from.
    credentials: ['get !notes|metadata', 'status --debug', 'status -o|--output=!table'],
    refuse: ['uninstall|delete|del|un'],
    server: { options: '--kube-apiserver' },
  },
  { names: 'kustomize', allow: ['build|version'], review: ['-o|--output|--enable-*'] },
  {
    names: 'docker podman nerdctl',
    valueOptions:
      '--context -u --user -w --workdir --namespace --file --project-name -f --format --profile --log-level',
    flags: '-i -t -T --interactive --tty --no-TTY',
    allow: [
      'ps|ls|list|images|logs|top|stats|inspect|history|port|diff|events|info|version|df|search',
      'container|image|network|volume|system|node ps|ls|list|images|logs|top|stats',
      'container|image|network|volume|system|node inspect|history|port|diff|events|info|version|df',
      'service|context|compose|pod|manifest|plugin ps|ls|list|images|logs|top|stats',
      'service|context|compose|pod|manifest|plugin inspect|history|port|diff|events|info|version|df',
      'stack|secret|config|buildx ls|ps|services',
      'context show',
      '-v $ only:-v',
      'buildx version|du',
      'buildx imagetools inspect',
      'compose config -q|--quiet|--services|--volumes|--images|--no-interpolate !-o|--output',
    ],
    // These name a program to run, or a directory with contexts, plugins and credential helpers.
    review: ['--config|--runtime|--conmon|--hooks-dir|--module'],
    credentials: ['... inspect ... *Env*', '-f|--format=*Env*'],
    refuse: [
      'rm|rmi|kill',
      'container|image|network|volume|system|builder|service|stack|secret|node rm|remove|prune|kill',
      'compose ... down -v|--volumes',
      'swarm leave',
      'run --privileged',
      'run ... /:/*',
    ],
    wraps: ['exec *', 'compose|container exec *'],
    server: { options: '-H --host --url', defaultsToLocal: true },
  },
  {
    names: 'docker-compose podman-compose',
    valueOptions: '-f --file -p --project-name',
    flags: '-T',
    allow: [
      'ps|ls|logs|top|images|port|events|version',
      'config -q|--quiet|--services|--volumes|--images|--no-interpolate !-o|--output',
    ],
    review: ['--podman-*'],
    refuse: ['down -v|--volumes', 'rm|kill'],
    server: { options: '-H --host', defaultsToLocal: true },
    wraps: ['exec *'],
  },
  {
    names: 'crictl',
    flags: '-i -t',
    allow: ['ps|pods|images|img|logs|stats|statsp|inspect*|info|version|imagefsinfo'],
    refuse: ['rm|rmi|rmp'],
    server: { options: '-r --runtime-endpoint --image-endpoint', defaultsToLocal: true },
    wraps: ['exec *'],
  },
  { names: 'ctr', valueOptions: '-n --namespace', allow: ['version', '* ls|list|info'], refuse: ['* rm|delete|kill'] },
  {
    names: 'kubeadm',
    allow: ['version', 'certs check-expiration', 'upgrade plan', 'config images list'],
    valueOptions: '--kubeconfig',
    review: untrustedKubeconfig,
    refuse: ['reset'],
  },
  {
    names: 'etcdctl',
    metadataOnly: true,
    valueOptions: '--cacert --cert --key -w --write-out --command-timeout --dial-timeout',
    flags: '--cluster --prefix --insecure-skip-tls-verify',
    allow: [
      'version',
      'endpoint health|status|hashkv',
      'member|alarm|user|role|lease list',
      'auth|snapshot status',
      'get --keys-only=',
    ],
    review: ['--keys-only=f*|F*|0'],
    server: { options: '--endpoints --endpoint -d --discovery-srv', defaultsToLocal: true },
    refuse: ['del', 'member remove', 'snapshot restore'],
  },
  {
    names: 'argocd',
    flags: '--grpc-web --core --insecure --plaintext',
    allow: [
      'version',
      'context $ !--delete',
      'app|appset|proj|cluster|repo list|get|describe|history|diff|logs|resources|wait',
      'account get-user-info|can-i|list',
      'proj windows list',
    ],
    review: ['--config', ...untrustedKubeconfig],
    refuse: ['* delete|rm'],
    server: { options: '--server' },
  },
  {
    names: 'velero',
    valueOptions: '-n --namespace --kubecontext --kubeconfig',
    allow: ['version|get|describe', 'repo|backup|restore|schedule|*-location|plugin list|get|describe|logs'],
    review: ['--log-file|--log-dir', ...untrustedKubeconfig],
    refuse: ['* delete|rm'],
  },
  {
    names: 'flux istioctl linkerd cilium eksctl',
    valueOptions: '-n --namespace --context --kubeconfig',
    allow: [
      'get|logs|check|status|version|events|tree|trace|stats|analyze|proxy-status|ps',
      'proxy-config|pc cluster*|route*|listener*|endpoint*|bootstrap|all',
      'x|experimental describe|precheck',
      'stat|edges|routes',
      'viz stat|edges|routes|check',
      'endpoint|service|node|identity list',
      'utils describe-*',
    ],
    // `-c` is the kubeconfig of istioctl.
    review: ['-c', ...untrustedKubeconfig],
    refuse: ['delete|uninstall'],
    server: { options: '--server --api-addr --xds-address -H --host' },
  },
  { names: 'stern', allow: ['!--kubeconfig|--config|--template-file|-T'], server: { options: '--server' } },
  {
    names: 'calicoctl',
    allow: ['get|version', 'node status', 'ipam show'],
    review: ['-c|--config'],
    refuse: ['delete'],
  },
];
