import type { ProgramRule } from '../../../../contracts/config/guard.ts';

const publicRedisSettings = [
  'max*|save|append*|timeout|dir|databases|slowlog*|repl-*|tcp-*|bind|port|client-*',
  'hz|lazyfree-*|replica-*|min-*|active*|latency-*|dbfilename|log*|aof*|auto-aof-*|stop-writes-*|notify-*|io-threads',
].join('|');
const server = { options: '-h --host', defaultsToLocal: true };
const mysqlServer = { ...server, options: '-h --host --dns-srv-name --loose-* --maximum-*' };
const mongoServer = { ...server, connectionStrings: true, options: '-h --host --uri' };

/** Database and message broker clients. */
export const databaseRules: ProgramRule[] = [
  {
    names: 'psql',
    valueOptions: '-p -U -d -F -P -R -T -v --port --username --dbname --set --variable --pset',
    flags: '-A -t -q -x -X -w -W',
    server: { ...server, connectionStrings: true },
    allow: ['-l|--list'],
    review: ['-f|--file|-o|--output|-L|--log-file'],
    code: { language: 'postgres', options: '-c --command' },
  },
  {
    names: 'mysql mariadb',
    metadataOnly: true,
    valueOptions: '-P -u -D -S -p? --port --user --database',
    server: mysqlServer,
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
    names: 'sqlcmd',
    valueOptions: '-U -P -d -h',
    server: { ...server, options: '-S --server' },
    review: ['-i|-o|-z|-Z'],
    code: { language: 'sql', options: '-Q -q --query' },
  },
  {
    names: 'clickhouse-client',
    valueOptions: '-d -u',
    server: { ...server, connectionStrings: true },
    review: ['--queries-file|-C|--config-file'],
    code: { language: 'sql', options: '-q --query' },
  },
  {
    names: 'mongo mongosh',
    valueOptions: '-u --username',
    server: mongoServer,
    review: ['-f|--file', '... *.js'],
    code: { language: 'mongodb', options: '--eval' },
  },
  // pg_isready stops before it authenticates.
  { names: 'pg_isready pg_lsclusters pg_controldata', allow: ['...'] },
  { names: 'mysqlshow', valueOptions: '-u -p?', allow: ['...'], server: mysqlServer },
  { names: 'mongostat mongotop', allow: ['...'], server: mongoServer },
  {
    names: 'pg_ctl patronictl',
    valueOptions: '-D -c',
    allow: ['status|list|history|topology'],
    refuse: ['remove|reinit'],
    server: { options: '-d --dcs --dcs-url' },
  },
  { names: 'dropdb dropuser pg_dropcluster pg_resetwal', refuse: ['...'] },
  {
    names: 'mysqladmin mariadb-admin',
    valueOptions: '-P -u -S -i -c -p? --port --user --socket',
    server: mysqlServer,
    allow: ['...'],
    review: ['... !status|ping|proc|stat|processlist|extended-status|variables|version'],
    refuse: ['... drop|shutdown'],
  },
  {
    names: 'redis-cli valkey-cli',
    ignoreCase: true,
    valueOptions: '-p -n -a -s -i -r --user --pass --pattern --count --cacert',
    flags: '-c -3 --tls --raw --no-raw --csv --json --no-auth-warning',
    server: { ...server, options: '-h -u' },
    allow: [
      'ping|info|dbsize|role|time|lastsave|get|mget|exists|type|ttl|pttl|strlen|scan|hscan|sscan|zscan|llen|lrange',
      'lindex|hget|hmget|hgetall|hkeys|hlen|scard|smembers|sismember|zcard',
      'zcount|zrange|zscore|xlen|xinfo|xrange|xpending|object|pubsub|command',
      'hvals|hexists|zrevrange|zrangebyscore|zrank|xrevrange|randomkey',
      'config|slowlog get|len',
      'client|module list|info',
      'memory|latency usage|stats|doctor|latest|history|graph|histogram|malloc-stats',
      'cluster info|nodes|slots|shards|myid|keyslot|countkeysinslot|replicas|links',
      'sentinel master|masters|replicas|slaves|sentinels|ckquorum|get-master-addr-by-name',
      'acl whoami',
      '--scan|--bigkeys|--memkeys|--hotkeys|--stat|--latency* $',
    ],
    review: ['-x|-X|--eval|--rdb|--pipe|--cluster|--lru-test|--functions-rdb'],
    credentials: [`config get ... !${publicRedisSettings}`],
    refuse: ['flushall|flushdb|shutdown|debug', 'cluster reset|flushslots', 'config set dir|dbfilename', 'module load'],
  },
  {
    names: 'rabbitmqctl rabbitmq-diagnostics',
    valueOptions: '-p --vhost --formatter --timeout',
    flags: '-q -s --quiet --silent',
    server: { ...server, options: '-n --node' },
    allow: [
      'status|cluster_status|list_*|ping|check_*|alarms|memory_breakdown|listeners|node_health_check|version|server_version',
    ],
    refuse: ['reset|force_reset|delete_*|purge_*'],
  },
  {
    names: 'kafka-topics kafka-consumer-groups kafka-configs kafka-log-dirs kafka-acls',
    valueOptions: '--topic --group',
    flags:
      '--all-groups --all-topics --all --state --members --verbose --under-replicated-partitions --unavailable-partitions',
    allow: ['--list|--describe'],
    server: { ...server, options: '--bootstrap-server --bootstrap-controller', credentialOptions: '--command-config' },
    review: ['--alter|--create|--execute|--add'],
    refuse: ['--delete*|--remove'],
  },
  {
    names: 'nodetool',
    valueOptions: '-p',
    server,
    allow: ['status|info|ring|*stats|*histograms|describecluster|gossipinfo|version|compactionhistory|listsnapshots'],
    refuse: ['decommission|removenode|assassinate'],
  },
];

/** MongoDB shell methods that only read. */
export const readOnlyMongoMethods = `
  find findOne aggregate distinct count countDocuments estimatedDocumentCount limit sort skip pretty toArray explain
  stats status conf serverStatus currentOp hello isMaster version hostInfo getIndexes getCollection getCollectionNames
  getSiblingDB getProfilingStatus printReplicationInfo printSecondaryReplicationInfo print printjson stringify ISODate
  ObjectId Date totalIndexSize dataSize storageSize getReplicationInfo printShardingStatus getBalancerState
  isBalancerRunning getShardDistribution printSlaveReplicationInfo`;
