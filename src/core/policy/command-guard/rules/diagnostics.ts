import type { ProgramRule } from '../../../../contracts/config/guard.ts';
import { unknownProgramRule } from './system.ts';

/** Options are listed in full, so that an unknown one needs review. */
const rules: ProgramRule[] = [
  // Hosts
  { names: 'atop atopsar', valueOptions: '-r -b -e', allow: ['only:-r|-b|-e|-c|-m|-d|-n|-A'] },
  { names: 'smem', valueOptions: '-s -c', allow: ['$ only:-s|-c|-r|-k|-t|-u|-p|-w'] },
  { names: 'virt-what dnsdomainname hostid ibstat ibv_devinfo', allow: ['$ only:-v|-l'] },
  { names: 'getpcaps prtstat matchpathcon fincore', metadataOnly: true, allow: ['only:-V|-r'] },
  { names: 'bootctl kdumpctl dkms oomctl', allow: ['$ only:--no-pager', 'status|list|dump $ only:--no-pager'] },
  { names: 'busctl', flags: '--no-pager', allow: ['list|tree|status|introspect only:--no-pager'] },
  { names: 'systemd-inhibit', allow: ['--list $ only:--list|--no-pager'] },
  { names: 'grubby', allow: ['$ only:--default-kernel|--default-index|--info'] },
  { names: 'mokutil', allow: ['$ only:--sb-state|--list-enrolled'] },
  { names: 'ras-mc-ctl', allow: ['$ only:--summary|--errors|--error-count|--status'] },
  { names: 'debsums', allow: ['only:-c|-s|-a'] },
  { names: 'semodule', allow: ['-l $ only:-l'] },
  { names: 'klist', allow: ['$ only:-e|-f|-l|-s'] },
  { names: 'sssctl realm', allow: ['list|domain-list|domain-status|config-check only:--online'] },
  { names: 'bpftool', flags: '-j -p', allow: ['prog|map|net|link show|list only:-j|-p'] },
  { names: 'rpm-ostree', allow: ['status $ only:-v|-b|--json'] },
  // Only `--version` and `--help`, which every known program may be given.
  { names: 'kubelet containerd runc ansible' },
  { names: 'systemd-resolve', allow: ['--status|--statistics $ only:--status|--statistics'] },
  { names: 'helmfile k9s', allow: ['version $ only:--short'] },
  { names: 'subscription-manager', allow: ['status|identity|list $ only:--consumed|--installed'] },

  // Storage
  { names: 'iscsiadm', valueOptions: '-m -P', allow: ['-m=session|node|iface|host $ only:-m|-P'] },
  { names: 'multipathd', allow: ['show|list paths|maps|topology|status $ !-*'] },
  { names: 'zramctl', allow: ['$ only:--output-all|--raw'] },
  { names: 'arc_summary arcstat', allow: ['!-*'] },
  { names: 'smbstatus', allow: ['$ only:-b|-p|-S|-L'] },
  { names: 'storcli storcli64 perccli perccli64', allow: ['show $', '/c* show $', '/c* show all $'] },

  // Networks and proxies
  { names: 'ovs-ofctl', valueOptions: '-O', allow: ['show|dump-flows|dump-ports only:-O'] },
  { names: 'ovn-nbctl ovn-sbctl', allow: ['show $ !-*'] },
  {
    names: 'ovn-appctl ovs-appctl',
    valueOptions: '-t',
    allow: ['status|version|connection-status|cluster/status|coverage/show|memory/show only:-t'],
  },
  { names: 'lldpcli', allow: ['show neighbors|interfaces|statistics $ !-*'] },
  { names: 'birdc', allow: ['show status|protocols|route $ !-*', 'show protocols|route all $ !-*'] },
  { names: 'ipsec', allow: ['status|statusall $ !-*'] },
  { names: 'swanctl', allow: ['$ only:--list-sas|--list-conns|--stats'] },
  { names: 'vnstat', valueOptions: '-i', allow: ['$ only:-i|-h|-d|-m|--json'] },
  { names: 'varnishadm', allow: ['status|ping|backend.list|vcl.list|ban.list|panic.show $ !-*'] },
  { names: 'grpc_health_probe', singleDashOptions: true, allow: ['only:-addr|-service|-tls|-*-timeout'] },
  { names: 'qshape', allow: ['only:-s'] },
  { names: 'exim exim4', singleDashOptions: true, allow: ['-bp|-bpc|-bV $ only:-bp|-bpc|-bV'] },

  // Clusters
  { names: 'corosync-quorumtool corosync-cfgtool', allow: ['-s $ only:-s'] },
  { names: 'pvecm pvesm qm pct', allow: ['status|list|nodes only:--verbose'] },
  { names: 'lxc incus', allow: ['list|info only:--format|--all-projects'] },
  { names: 'sinfo squeue sacct', allow: ['only:-l|-a|-j|-u|-p|-N|-R|--format'] },
  { names: 'kind', allow: ['version $ !-*', 'get clusters|nodes $ !-*'] },
  { names: 'minikube', allow: ['version|status|ip $ !-*', 'addons|profile|service list $ !-*'] },
  { names: 'etcdutl', metadataOnly: true, valueOptions: '-w', allow: ['snapshot status only:-w|--write-out'] },
  { names: 'cmctl', valueOptions: '-n', allow: ['status certificate only:-n', 'check api only:-n'] },
  { names: 'hubble', allow: ['status|observe only:-n|-o|--namespace|--pod|--verdict|--last|--since|--protocol'] },
  { names: 'cilium-dbg cilium-health', allow: ['status only:--verbose|--brief', 'endpoint|service|node list only:-o'] },
  {
    names: 'talosctl',
    valueOptions: '-n --nodes',
    allow: ['health|version|dmesg|logs|containers|memory only:-n|--nodes', 'etcd status|members only:-n|--nodes'],
    refuse: ['reset|shutdown|reboot|wipe'],
  },

  // Delivery
  {
    names: 'gh',
    valueOptions: '-R --repo -q --jq -X --method',
    refuse: ['-X|--method=DELETE|delete'],
    flags: '--paginate',
    credentials: ['-q|--jq=*env*|*ENV*'],
    allow: [
      'api * $ only:-q|--jq|--paginate',
      'pr|issue|run|release|workflow list|view|status|checks only:-R|--repo|-L|--limit|--state|--branch|--workflow|--json|--log*',
    ],
    // A URL, or a repository with a host, names another server.
    review: ['... *:*|//*', '-R|--repo=*/*/*|*:*'],
  },

  // Databases and brokers
  { names: 'pg_config', allow: ['$'] },
  { names: 'rabbitmq-plugins rabbitmq-queues', allow: ['list|quorum_status|check_if_* only:-e|-q|--vhost'] },
  { names: 'kafka-get-offsets kafka-broker-api-versions', allow: ['only:--bootstrap-server|--topic|--time'] },
  {
    names: 'kafka-metadata-quorum',
    valueOptions: '--bootstrap-server',
    allow: ['describe $ only:--bootstrap-server|--status|--replication'],
  },
  {
    names: 'kcat kafkacat',
    valueOptions: '-t',
    allow: ['-L $ only:-L|-b|-t|-J'],
    server: { options: '-b', defaultsToLocal: true },
  },
  {
    names: 'rpk',
    allow: ['cluster|topic|group health|info|list|describe only:--brokers'],
    server: { options: '--brokers', defaultsToLocal: true },
  },
  { names: 'nats', allow: ['server|stream|consumer ls|list|info|report only:--json'] },
];

/** The status commands of less common tools. Destructive verbs are refused, as for an unknown program. */
export const diagnosticRules: ProgramRule[] = rules.map((rule) => ({
  ...rule,
  refuse: [...(unknownProgramRule.refuse ?? []), ...(rule.refuse ?? [])],
}));
