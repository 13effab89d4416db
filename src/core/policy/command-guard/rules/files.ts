import type { ProgramRule } from '../../../../contracts/config/guard.ts';

/** Programs that may be given any glob, because none of their options writes a file or runs a program. */
export const plainReaders = 'cat tac head tail cut nl zcat bzcat xzcat grep egrep fgrep zgrep zegrep';

/** Programs that work on files, text and storage. */
export const fileRules: ProgramRule[] = [
  {
    names: `ls dir vdir stat df du wc readlink realpath basename dirname namei getfacl getfattr getcap lsattr
      findmnt mountpoint lsblk lsscsi filefrag md5sum sha1sum sha256sum sha512sum b2sum cksum echo pwd
      true false : sleep seq expr tr numfmt exit break continue quota repquota dumpe2fs xfs_info`,
    metadataOnly: true,
    allow: ['...'],
  },
  {
    names: `cat tac head tail cut nl od hexdump strings column comm cmp join paste fold fmt rev expand
      unexpand pr more zcat bzcat xzcat zstdcat zipinfo base64 base32 readelf objdump nm bc`,
    allow: ['...'],
    review: ['... /dev/zero|/dev/urandom|/dev/random !-c|-N', '--plugin'],
  },
  {
    names: 'cd diff zdiff',
    allow: ['...'],
  },
  {
    names: 'grep egrep fgrep zgrep zegrep bzgrep xzgrep',
    valueOptions: '-A -B -C -m',
    allow: ['...'],
    credentials: [
      '*assword*|*ASSWORD*|*secret*|*SECRET*|*PRIVATE*|*api_key*|*API_KEY*|*AKIA*|*requirepass*|*TOKEN* ... !*log*',
    ],
  },
  {
    names: 'rg',
    allow: ['...'],
    review: ['--pre|--hostname-bin'],
    credentials: [
      '*assword*|*ASSWORD*|*secret*|*SECRET*|*PRIVATE*|*api_key*|*API_KEY*|*AKIA*|*requirepass*|*TOKEN* ... !*log*',
    ],
  },
  { names: 'test [', metadataOnly: true, allow: ['...'], review: ['-v'] },
  { names: 'printf', metadataOnly: true, allow: ['...'], review: ['-v', '*%n*|*%ln*|*%hn*'] },
  { names: 'less zless', allow: ['...'], review: ['-o|-O|--log-file|--LOG-FILE|-k|--lesskey*'] },
  { names: 'sort', valueOptions: '-k -t -S', allow: ['...'], review: ['-o|--output|--compress-program'] },
  { names: 'uniq', valueOptions: '-f -s -w', allow: ['$', '* $'] },
  { names: 'xxd', singleDashOptions: true, valueOptions: '-l -s -c -g', allow: ['$', '* $'] },
  { names: 'tree', metadataOnly: true, allow: ['...'], review: ['-o|-R|--fromfile'] },
  { names: 'file', metadataOnly: true, allow: ['...'], review: ['-C|--compile|-f|--files-from|-m|--magic-file'] },
  { names: 'jq', allow: ['...'] },
  { names: 'yq', allow: ['...'], review: ['-i|--inplace|--in-place|-s|--split-exp', '... *load*(*|*env(*|*system(*'] },
  {
    names: 'sed',
    flags: '-n -E -r -s -u -z --quiet --silent --regexp-extended',
    review: ['-i|-I|--in-place|-f|--file'],
    code: { language: 'sed', options: '-e --expression', operand: 0 },
  },
  {
    names: 'awk gawk mawk nawk',
    valueOptions: '-F -v',
    review: ['-f|-i|-l|-E|-e|-o|-p|-d|-D|-W|--*'],
    code: { language: 'awk', operand: 0 },
  },
  {
    names: 'find',
    singleDashOptions: true,
    metadataOnly: true,
    allow: ['...'],
    review: ['-fprint*|-fls|-files0-from'],
    refuse: ['-delete'],
  },
  {
    names: 'tar',
    valueOptions: '-f -C --file',
    flags: '-z -j -J -v',
    allow: ['-t|--list', 'tf|tvf|tzf|tzvf|tvzf|ztvf'],
    review: [
      '-c|-x|-r|-u|-A|-I|-F|--to-command|--checkpoint-action',
      '--use-compress-program|--rsh-command|--info-script|--new-volume-script',
      '--index-file|--volno-file|--extract|--create|--delete',
    ],
    refuse: ['--remove-files'],
  },
  {
    names: 'gzip gunzip bzip2 xz zstd',
    valueOptions: '-S --suffix',
    flags: '-d -v -q -k -f',
    allow: ['-l|-t|-c|--list|--test|--stdout'],
    review: ['-o|--rm'],
  },
  { names: 'unzip', valueOptions: '-d -P -x', allow: ['-l|-t * $ only:-l|-t|-q|-v'] },
  {
    names: 'tee',
    allow: ['$', '/dev/null|/dev/stderr $'],
    refuse: [
      '... /dev/sd*|/dev/nvme*|/proc/sysrq-trigger|*authorized_keys|/|/etc|/etc/passwd|/etc/shadow',
      '... /etc/sudoers*|/boot*|/bin*|/usr|/usr/bin*|/lib*|/var|/var/lib/*',
    ],
  },
  { names: 'rm unlink', refuse: ['-r|-R|--recursive', '... !/tmp/*|/var/tmp/*|*.lock|*.pid', '... *..*'] },
  {
    names: 'mv cp ln install',
    refuse: [
      '... /dev/*|/|/etc|/etc/passwd|/etc/shadow|/etc/sudoers*|/boot*|/bin*|/usr|/usr/bin*|/lib*|/var|/var/lib/*',
    ],
  },
  {
    names: 'chmod chown chgrp chattr setfacl',
    refuse: [
      '... /|/etc|/etc/passwd|/etc/shadow|/etc/sudoers*|/boot*|/bin*|/usr|/usr/bin*|/lib*|/var|/var/lib/*',
      '*777|000|*+s|4755',
    ],
  },
  { names: 'rsync', refuse: ['--delete*|--remove-source-files'] },
  { names: 'truncate', valueOptions: '-s --size', refuse: ['... !*.log'] },
  {
    names: `dd shred srm wipe wipefs blkdiscard format mkfs mke2fs mkswap sfdisk cfdisk gdisk sgdisk
      lvremove vgremove pvremove pvcreate lvreduce`,
    refuse: ['...'],
  },
  {
    names: 'parted',
    metadataOnly: true,
    flags: '-s -m',
    allow: ['-l|--list $', '* print $', '* print free $', '* unit * print $'],
    refuse: ['... rm|mklabel|mkpart|resizepart'],
  },
  { names: 'fdisk', metadataOnly: true, allow: ['-l|--list only:-l|--list|-u'], refuse: ['!-l|--list'] },
  { names: 'multipath', allow: ['-l only:-l'] },
  { names: 'exportfs', allow: ['$ only:-v|-s'] },
  { names: 'hdparm', metadataOnly: true, allow: ['only:-i|-I'] },
  { names: 'blockdev', metadataOnly: true, allow: ['only:--get*|--report'] },
  { names: 'blkid', metadataOnly: true, allow: ['...'], review: ['-g|-w|--garbage-collect'] },
  { names: 'lvs vgs pvs lvdisplay vgdisplay pvdisplay', metadataOnly: true, allow: ['...'], review: ['--config'] },
  { names: 'mount', valueOptions: '-t', allow: ['$ !-a|--*|-L|-U'] },
  { names: 'swapon', flags: '-v', allow: ['-s|--show|--summary $ !-a|--all'] },
  { names: 'losetup', allow: ['-a|-l|--list $ !-d|-D|--detach*'] },
  { names: 'tune2fs', metadataOnly: true, allow: ['-l * $ only:-l'] },
  {
    names: 'smartctl',
    metadataOnly: true,
    valueOptions: '-d -l',
    allow: ['...'],
    review: ['-t|-s|-o|-S|-X|--test|--set|--smart|--abort'],
  },
  {
    names: 'mdadm',
    metadataOnly: true,
    allow: ['-D|-E|--detail|--examine only:-D|-E|--detail|--examine|--scan|-s|-v|--brief'],
    refuse: ['--zero-superblock|--stop|--fail|--remove|--create|-S|-C'],
  },
  {
    names: 'nvme',
    metadataOnly: true,
    allow: ['list*|smart-log|error-log|id-ctrl|id-ns'],
    refuse: ['format|sanitize|delete-ns'],
  },
  {
    names: 'zfs zpool',
    allow: ['list|get|status|iostat|history'],
    review: ['-c'],
    refuse: ['destroy|rollback|labelclear'],
  },
  {
    names: 'btrfs',
    allow: ['filesystem|fi|subvolume|device|scrub|balance show|df|usage|list|stats|status !-z|--reset'],
    refuse: ['* delete'],
  },
  {
    names: 'dmsetup cryptsetup',
    allow: ['ls|info|status'],
    refuse: ['remove*|erase|luksErase|luksFormat|luksKillSlot'],
  },
  {
    names: 'git',
    valueOptions: '-C',
    flags: '--no-pager -P --global --local --system --show-origin -a -r',
    allow: [
      'status|log|show|diff|blame|describe|shortlog|rev-parse|rev-list|ls-files|ls-tree|show-ref|cat-file|version',
      'check-ignore|merge-base|name-rev|count-objects|for-each-ref|whatchanged',
      'branch|tag|remote|reflog $',
      'branch|tag -l|--list|--contains',
      'stash|remote|worktree|reflog list|show|get-url',
      'config --get|--list|-l',
    ],
    review: [
      '-c|--config-env|--exec-path|--output|--ext-diff|--unset-upstream|--set-upstream-to|--edit-description',
      'branch -u|-d|-D|--delete',
      'remote ... *:*',
    ],
    refuse: ['push -f|--force*|--delete|--mirror', 'reset --hard', 'clean -f|--force', 'filter-branch'],
  },
];
