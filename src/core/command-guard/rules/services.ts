import type { ProgramRule } from '../../../contracts/config/guard.ts';

/** Administration tools of monitoring, mail, backup, cluster and virtualization services. */
export const serviceRules: ProgramRule[] = [
  { names: 'promtool', allow: ['check|query', 'tsdb list|analyze'] },
  {
    names: 'amtool',
    allow: ['alert|silence $', 'alert|silence query', 'check-config', 'cluster show', 'config routes'],
  },
  { names: 'logcli', allow: ['query|labels|series !--part-path-prefix'] },
  { names: 'mailq postqueue', allow: ['$ only:-p|-j'] },
  { names: 'postconf', allow: ['only:-n|-d|-h'], review: ['... *=*'] },
  { names: 'gitlab-ctl', allow: ['status|tail|service-list'], refuse: ['cleanse|uninstall'] },
  { names: 'postfix rndc unbound-control sv drbdadm pcs crm tailscale cloud-init', allow: ['status'] },
  { names: 'named-checkconf named-checkzone varnishstat crm_mon', allow: ['only:-z|-1|-f|-r'] },
  { names: 'pgbackrest barman wal-g', allow: ['info|status|list-*|backup-list'], refuse: ['*delete|expire'] },
  {
    names: 'restic borg',
    valueOptions: '-r',
    allow: ['snapshots|stats|list|info only:-r|--json'],
    refuse: ['forget|prune|delete'],
  },
  { names: 'repmgr', valueOptions: '-f', allow: ['cluster|node|service show|status'] },
  { names: 'gluster', allow: ['volume|peer|pool status|info|list'], refuse: ['* delete'] },
  {
    names: 'rbd rados',
    valueOptions: '-p',
    allow: ['ls|df|du|info|status|lspools only:-p|-l'],
    refuse: ['... rm|purge'],
  },
  {
    names: 'virsh',
    allow: ['list|dominfo|domstate|domstats|domblklist|nodeinfo|net-list|pool-list only:--all'],
    refuse: ['destroy|undefine'],
  },
  { names: 'ipmitool', allow: ['sel|sdr|sensor|fru $', 'sel|sdr|sensor|mc|chassis|power list|elist|info|status'] },
];
