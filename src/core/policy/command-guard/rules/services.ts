import type { ProgramRule } from '../../../../contracts/config/guard.ts';

/** Administration tools of monitoring, mail, backup, cluster and virtualization services. */
export const serviceRules: ProgramRule[] = [
  // The server of promtool is an operand, and the configuration file has its credentials.
  { names: 'promtool', allow: ['check|query !--http.config.file', 'tsdb list|analyze'] },
  {
    names: 'amtool',
    allow: ['alert|silence $', 'alert|silence query', 'check-config', 'cluster show', 'config routes'],
    server: { options: '--alertmanager.url', defaultsToLocal: true },
  },
  {
    names: 'logcli',
    allow: ['query|labels|series !--part-path-prefix'],
    server: { options: '--addr --proxy-url', defaultsToLocal: true },
  },
  { names: 'mailq postqueue', allow: ['$ only:-p|-j'] },
  { names: 'postconf', allow: ['only:-n|-d|-h'], review: ['... *=*'] },
  { names: 'gitlab-runner', allow: ['status $ !-*'] },
  { names: 'gitlab-ctl', allow: ['status|tail|service-list'], refuse: ['cleanse|uninstall'] },
  {
    names: 'postfix rndc unbound-control sv drbdadm pcs crm tailscale cloud-init',
    allow: ['status'],
    server: { options: '-s', defaultsToLocal: true },
  },
  { names: 'named-checkconf named-checkzone varnishstat crm_mon', allow: ['only:-z|-1|-f|-r'] },
  {
    names: 'pgbackrest barman wal-g',
    allow: ['info|status|list-*|backup-list'],
    server: { options: '--repo*-host --repo*-endpoint --aws-endpoint' },
    refuse: ['*delete|expire'],
  },
  {
    names: 'restic borg',
    valueOptions: '-r',
    allow: ['snapshots|stats|list|info only:-r|--json'],
    review: ['-r=*:*'],
    refuse: ['forget|prune|delete'],
  },
  {
    names: 'repmgr',
    valueOptions: '-f -d',
    allow: ['cluster|node|service show|status'],
    server: { options: '-h --host', connectionStrings: true, defaultsToLocal: true },
  },
  {
    names: 'gluster',
    allow: ['volume|peer|pool status|info|list'],
    refuse: ['* delete'],
    server: { options: '--remote-host', defaultsToLocal: true },
  },
  {
    names: 'rbd rados',
    valueOptions: '-p --pool --namespace',
    allow: [
      'ls|list|df|du|info|status|lspools|children|showmapped only:-p|-l|--pool|--namespace',
      'snap|trash|lock ls|list only:-p|--pool|--namespace',
      'mirror image|pool status only:-p|--pool|--verbose',
    ],
    refuse: ['... rm|purge'],
  },
  {
    names: 'virsh',
    allow: [
      'list|dominfo|domstate|domstats|domblklist|nodeinfo|net-list|pool-list only:--all',
      'domiflist|dommemstat|domjobinfo|vcpuinfo|dumpxml|version !-*',
    ],
    refuse: ['destroy|undefine'],
  },
  {
    names: 'ipmitool',
    allow: ['sel|sdr|sensor|fru $', 'sel|sdr|sensor|mc|chassis|power list|elist|info|status'],
    server: { options: '-H' },
  },
];
