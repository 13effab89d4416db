require "beaneater"
require "json"
require "logger"
require "sequel"

$stdout.sync = true
LOG = Logger.new($stdout, level: :info)
DB = Sequel.connect(
  ENV.fetch("DATABASE_URL"),
  password: ENV.fetch("DATABASE_PASSWORD"), test: false, max_connections: 3, pool_timeout: 2,
  connect_timeout: 3, driver_options: { tcp_user_timeout: 3000 }
)
