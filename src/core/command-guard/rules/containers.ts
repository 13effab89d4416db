import type { ProgramRule } from '../../../contracts/config/guard.ts';

/** A kubeconfig can name a program to run. */
const untrustedKubeconfig = ['--kubeconfig=!/etc/*|/var/lib/*|~/.kube/*', '--kubeconfig=*..*'];

/** Kubernetes and container tools. */
export const containerRules: ProgramRule[] = [
  {
    names: 'kubectl oc',
    ignoreCase: true,
    metadataOnly: true,
    valueOptions: `-n --namespace --context --cluster --kubeconfig --request-timeout --as -l --selector -o --output
      -c --container -v --field-selector --sort-by -L`,
    flags: '-A --all-namespaces -i -t -q --stdin --tty',
    allow: [
      'get|describe|logs|top|events|explain|version|api-resources|api-versions|cluster-info|wait|diff',
      'rollout status|history',
      'auth can-i|whoami',
      'config view|current-context|get-*',
      'plugin list',
      'kustomize only:--load-restrictor',
      'apply view-last-applied',
      'apply --dry-run=client|server !--dry-run=!client|server',
    ],
    review: [
      '--profile-output|--profile|--log-file|--cache-dir|--server|-s|--kuberc',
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
    wraps: ['exec *'],
  },
  {
    names: 'helm',
    valueOptions: '-n --namespace --kube-context --kubeconfig -o --output',
    allow: [
      'list|ls|status|history|hist|version|env|search|show|inspect|lint|template|get',
      'repo|plugin|dependency list|ls',
    ],
    review: ['--post-renderer|--output-dir|--dependency-update|--kube-apiserver', ...untrustedKubeconfig],
    // A release contains its Secrets and the values that they were made from.
    credentials: ['get !notes|metadata', 'status --debug', 'status -o|--output=!table'],
    refuse: ['uninstall|delete|del|un'],
  },
  { names: 'kustomize', allow: ['build|version'], review: ['-o|--output|--enable-*'] },
  {
    names: 'docker podman nerdctl',
    valueOptions: '-H --host --context -u --user -w --workdir --namespace --file --project-name -f --format',
    flags: '-i -t -T --interactive --tty',
    allow: [
      'ps|ls|list|images|logs|top|stats|inspect|history|port|diff|events|info|version|df|search',
      'container|image|network|volume|system|node ps|ls|list|images|logs|top|stats',
      'container|image|network|volume|system|node inspect|history|port|diff|events|info|version|df',
      'service|context|compose|pod|manifest|plugin ps|ls|list|images|logs|top|stats',
      'service|context|compose|pod|manifest|plugin inspect|history|port|diff|events|info|version|df',
      'stack|secret|config|buildx ls|ps|services',
      'context show',
      'compose config -q|--quiet|--services|--volumes|--images|--no-interpolate !-o|--output',
    ],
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
  },
  {
    names: 'docker-compose',
    valueOptions: '-f --file -p --project-name',
    flags: '-T',
    allow: [
      'ps|ls|logs|top|images|port|events|version',
      'config -q|--quiet|--services|--volumes|--images|--no-interpolate !-o|--output',
    ],
    refuse: ['down -v|--volumes', 'rm|kill'],
    wraps: ['exec *'],
  },
  {
    names: 'crictl',
    valueOptions: '-r --runtime-endpoint',
    flags: '-i -t',
    allow: ['ps|pods|images|img|logs|stats|statsp|inspect*|info|version|imagefsinfo'],
    refuse: ['rm|rmi|rmp'],
    wraps: ['exec *'],
  },
  { names: 'ctr', valueOptions: '-n --namespace', allow: ['version', '* ls|list|info'], refuse: ['* rm|delete|kill'] },
  { names: 'kubeadm', allow: ['version', 'certs check-expiration', 'upgrade plan'], refuse: ['reset'] },
  {
    names: 'etcdctl',
    metadataOnly: true,
    valueOptions: '--endpoints --cacert --cert --key -w --write-out',
    allow: ['version', 'endpoint health|status|hashkv', 'member|alarm list', 'get --keys-only='],
    refuse: ['del', 'member remove', 'snapshot restore'],
  },
  {
    names: 'argocd velero',
    allow: ['version', 'app|proj|cluster|repo|backup|restore|schedule list|get|describe|history|diff|logs|resources'],
    review: untrustedKubeconfig,
    refuse: ['* delete|rm'],
  },
  {
    names: 'flux istioctl linkerd cilium eksctl',
    valueOptions: '-n --namespace',
    allow: [
      'get|logs|check|status|version|events|tree|analyze|proxy-status',
      'proxy-config|pc cluster*|route*|listener*|endpoint*',
    ],
    review: untrustedKubeconfig,
    refuse: ['delete|uninstall'],
  },
  { names: 'stern', allow: ['!--kubeconfig|--config|--server|-s|--template-file|-T'] },
  { names: 'calicoctl', allow: ['get|version', 'node status', 'ipam show'], refuse: ['delete'] },
];
