import type { ProgramRule } from '../../../contracts/config/guard.ts';

/** Database and message broker clients. */
export const databaseRules: ProgramRule[] = [
  {
    names: 'psql',
    valueOptions: '-h -p -U -d -F -P -R -T --host --port --username --dbname',
    allow: ['-l|--list'],
    review: ['-f|--file|-o|--output|-L|--log-file'],
    code: { language: 'postgres', options: '-c --command' },
  },
  {
    names: 'mysql mariadb',
    metadataOnly: true,
    valueOptions: '-h -P -u -D -S --host --port --user --database',
    review: ['--init-command|--pager|--tee|--plugin-dir|--delimiter|--loose-*'],
    code: { language: 'mysql', options: '-e --execute' },
  },
  {
    names: 'sqlite3',
    singleDashOptions: true,
    flags: '-readonly -header -column -json -csv',
    review: ['-cmd|-init|--cmd|--init|-A*'],
    code: { language: 'sql', operand: 1, rest: true },
  },
  {
    names: 'sqlcmd clickhouse-client',
    valueOptions: '-S -U -P -d -h',
    review: ['-i|-o|-z|-Z|--queries-file'],
    code: { language: 'sql', options: '-Q -q --query' },
  },
  { names: 'mongo mongosh', review: ['-f|--file', '... *.js'], code: { language: 'mongodb', options: '--eval' } },
  { names: 'pg_isready pg_lsclusters pg_controldata mysqlshow mongostat mongotop', allow: ['...'] },
  {
    names: 'pg_ctl patronictl',
    valueOptions: '-D -c',
    allow: ['status|list|history|topology'],
    refuse: ['remove|reinit'],
  },
  { names: 'dropdb dropuser pg_dropcluster pg_resetwal', refuse: ['...'] },
  {
    names: 'mysqladmin mariadb-admin',
    valueOptions: '-h -P -u -S -i -c',
    allow: ['...'],
    review: ['... !status|ping|processlist|extended-status|variables|version'],
    refuse: ['... drop|shutdown'],
  },
  {
    names: 'redis-cli valkey-cli',
    ignoreCase: true,
    valueOptions: '-h -p -n -a -u -s -i -r --user --pattern',
    flags: '-c --tls --raw --no-auth-warning',
    allow: [
      'ping|info|dbsize|role|time|lastsave|get|mget|exists|type|ttl|pttl|strlen|scan|hscan|sscan|zscan|llen|lrange',
      'lindex|hget|hmget|hgetall|hkeys|hlen|scard|smembers|sismember|zcard',
      'zcount|zrange|zscore|xlen|xinfo|xrange|xpending|object|pubsub|command',
      'config|slowlog get|len',
      'client|module list|info',
      'memory|latency usage|stats|doctor|latest|history',
      'cluster info|nodes|slots|shards',
      'sentinel master|masters|replicas|sentinels|get-master-addr-by-name',
      'acl whoami',
      '--scan|--bigkeys|--memkeys|--hotkeys|--stat|--latency* $',
    ],
    review: ['-x|-X|--eval|--rdb|--pipe|--cluster|--lru-test|--functions-rdb'],
    credentials: ['config get ... !max*|save|append*|timeout|dir|databases|slowlog*|repl-*|tcp-*|bind|port|client-*'],
    refuse: ['flushall|flushdb|shutdown|debug', 'cluster reset|flushslots', 'config set dir|dbfilename', 'module load'],
  },
  {
    names: 'rabbitmqctl rabbitmq-diagnostics',
    valueOptions: '-n -p',
    flags: '-q',
    allow: ['status|cluster_status|list_*|ping|check_*|alarms|memory_breakdown'],
    refuse: ['reset|force_reset|delete_*|purge_*'],
  },
  {
    names: 'kafka-topics kafka-consumer-groups kafka-configs kafka-log-dirs kafka-acls',
    allow: ['--list|--describe'],
    review: ['--alter|--create|--execute|--add'],
    refuse: ['--delete*|--remove'],
  },
  {
    names: 'nodetool',
    valueOptions: '-h -p',
    allow: ['status|info|ring|*stats|describecluster|gossipinfo|version'],
    refuse: ['decommission|removenode|assassinate'],
  },
];

/** MongoDB shell methods that only read. */
export const readOnlyMongoMethods = `
  find findOne aggregate distinct count countDocuments estimatedDocumentCount limit sort skip pretty toArray explain
  stats status conf serverStatus currentOp hello isMaster version hostInfo getIndexes getCollection getCollectionNames
  getSiblingDB getProfilingStatus printReplicationInfo printSecondaryReplicationInfo print printjson stringify ISODate
  ObjectId Date`;
