require "dalli"
require "sinatra/base"
require "timeout"
require_relative "store"

SESSIONS = Dalli::Client.new(ENV.fetch("MEMCACHE_SERVERS"), socket_timeout: 0.8, down_retry_delay: 2)

class Events < Sinatra::Base
  enable :logging

  helpers do
    def with_tube
      Timeout.timeout(2, Beaneater::NotConnected, "beanstalkd at #{ENV["BEANSTALKD_URL"]} timed out") do
        queue = Beaneater.new(ENV.fetch("BEANSTALKD_URL"))
        yield queue.tubes["tickets"]
      ensure
        queue&.close
      end
    end

    def record_visit
      DB[:visitors].insert(name: "guest")
    rescue Sequel::UniqueConstraintViolation
      LOG.warn("visitor guest is already registered")
    end
  end

  before do
    waited = Time.now.to_i - request.env.fetch("HTTP_X_REQUEST_START", Time.now).to_i
    if waited > 3
      LOG.error("dropped #{request.path}: queued for #{waited}s, all 4 threads are busy")
      halt 503
    end
    $schema ||= DB.run(<<~SQL) || true
      CREATE TABLE IF NOT EXISTS bookings (id serial PRIMARY KEY, seat text, code text, created timestamptz DEFAULT now());
      CREATE TABLE IF NOT EXISTS visitors (name text PRIMARY KEY);
      CREATE TABLE IF NOT EXISTS raffles AS SELECT 0 AS entries
    SQL
  end

  get "/events" do
    SESSIONS.set("session:guest", Time.now.to_i, 600)
    record_visit if rand < 0.15
    warn "DEPRECATION WARNING: /events without a locale will be an error in API v3 (called from config.ru)" if rand < 0.2
    JSON.generate(name: "Winter concert", sold: DB[:bookings].count)
  end

  post "/bookings" do
    id = DB[:bookings].insert(seat: JSON.parse(request.body.read).fetch("seat"))
    with_tube { |tube| tube.put(JSON.generate(booking: id, pages: 1)) }
    id.to_s
  end

  get "/bookings/:id" do
    booking = DB[:bookings].first(id: params[:id].to_i) or halt 404
    age = Time.now - booking[:created]
    next booking[:code] || "pending" if booking[:code] || age < 2.5
    ready = with_tube { |tube| tube.stats.current_jobs_ready }
    LOG.error("booking #{booking[:id]} has no ticket after #{age.round(1)}s (#{ready} jobs ready in tube tickets)")
    halt 503
  end

  get "/seatmaps" do
    sleep 1.4
    "<svg/>"
  end

  get "/reprints" do
    with_tube { |tube| tube.put(JSON.generate(booking: 0, pages: 14)) }
    "queued"
  end

  get "/raffle" do
    DB.transaction do
      DB[:raffles].update(entries: Sequel[:entries] + 1)
      DB.get { pg_sleep(1.5) }
    end
    "entered"
  end
end

run Events
