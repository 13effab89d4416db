import type { ProgramRule } from '../../../../contracts/config/guard.ts';

/** Programs that run another command. */
export const wrapperRules: ProgramRule[] = [
  {
    names: 'sudo doas',
    metadataOnly: true,
    valueOptions: '-u -g --user --group',
    flags: '-n -E -H -i --non-interactive',
    allow: ['-l $'],
    wraps: ['...'],
  },
  {
    names: 'env',
    metadataOnly: true,
    valueOptions: '-u --unset',
    flags: '-i',
    review: ['-S|--split-string'],
    wraps: ['...'],
  },
  { names: 'command', metadataOnly: true, flags: '-p', allow: ['-v|-V'], wraps: ['!-v|-V'] },
  { names: 'exec builtin busybox time', flags: '-p -v', review: ['-o|--output'], wraps: ['...'] },
  { names: 'nice ionice stdbuf', valueOptions: '-n -c -o -e -i', review: ['-p|-P|-u'], wraps: ['...'] },
  {
    names: 'timeout',
    valueOptions: '-s -k --signal --kill-after',
    flags: '--foreground --preserve-status',
    wraps: ['*'],
  },
  {
    names: 'xargs',
    valueOptions: '-I -n -P -L -d --max-args --max-procs',
    flags: '-0 -r -t --null --no-run-if-empty',
    allow: ['$'],
    wraps: ['...'],
  },
  {
    names: 'nohup setsid strace ltrace unshare systemd-run pkexec parallel',
    valueOptions: '-t -o -e',
    review: ['...'],
    wraps: ['...'],
  },
  {
    names: 'nsenter',
    valueOptions: '-t --target',
    // In another mount namespace, the command would be the container's own file, run with the host's privileges.
    flags: '-n --net',
    review: ['-m|-a|-r|-w|-W|-e|--mount|--all|--root|--wd|--wdns|--env', '-t=!1*|2*|3*|4*|5*|6*|7*|8*|9*'],
    wraps: ['...'],
  },
  { names: 'chroot flock taskset chrt', review: ['...'], wraps: ['*'] },
  {
    names: 'watch',
    valueOptions: '-n --interval',
    flags: '-d -t -c -g --differences --no-title --color',
    wraps: ['...'],
    code: { language: 'shell', rest: true },
  },
  { names: 'eval', review: ['...'], wraps: ['...'], code: { language: 'shell', rest: true } },
  {
    names: 'ssh',
    metadataOnly: true,
    valueOptions: '-p -l -i -o -J',
    flags: '-n -q -t -T -v -C -4 -6',
    review: ['-o=!ConnectTimeout=*|BatchMode=*|ServerAlive*'],
    // If the host is an empty variable, a quoted command takes its place.
    incomplete: ['* $ only:-p|-l|-i|-o|-n|-q|-t|-T'],
    wraps: ['*'],
    code: { language: 'shell', rest: true },
  },
  {
    names: 'sh bash dash ash',
    valueOptions: '-o',
    review: ['*', '-i|-k|-a|-O|--rcfile|--init-file', '-o=!pipefail|errexit|nounset'],
    refuse: ['/dev/fd/*'],
    code: { language: 'shell', options: '-c' },
  },
  {
    names: 'zsh ksh fish source . at batch',
    review: ['...'],
    refuse: ['/dev/fd/*'],
    code: { language: 'shell', options: '-c' },
  },
  {
    names: 'su runuser',
    review: ['-s|-u|--shell|--user|--session-command'],
    code: { language: 'shell', options: '-c --command' },
  },
];
