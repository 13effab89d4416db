require "net/http"
require "timeout"
require_relative "store"

def sign
  url = URI(ENV.fetch("WALLET_URL"))
  options = { use_ssl: true, ca_file: "/etc/partner/ca.crt", open_timeout: 3, read_timeout: 3, max_retries: 0 }
  Net::HTTP.start(url.host, url.port, **options) { |http| http.get(url.path).value }
end

def issue(booking, pages)
  sign if booking.positive?
  sleep pages * 0.05
  File.write("/outbox/ticket.pdf", "%PDF" * pages)
  DB[:bookings].where(id: booking).update(code: Sequel.join(["T-", :seat]))
  LOG.info("issued the ticket for booking #{booking}, #{pages} pages")
ensure
  File.delete("/outbox/ticket.pdf") if File.exist?("/outbox/ticket.pdf")
end

# Nothing listens there.
Thread.new do
  loop do
    sleep 12
    TCPSocket.new("127.0.0.1", 8126).close
  rescue SystemCallError => error
    LOG.error("could not flush traces: #{error.message} (#{error.class})")
  end
end

loop do
  queue = Timeout.timeout(3, Beaneater::NotConnected, "connect timed out") do
    Beaneater.new(ENV.fetch("BEANSTALKD_URL")).tap { |client| client.tubes.watch!("tickets") }
  end
  loop do
    job = Timeout.timeout(8, Beaneater::NotConnected, "reserve timed out") { queue.tubes.reserve(5) }
    begin
      issue(*JSON.parse(job.body).values_at("booking", "pages"))
    rescue StandardError => error
      LOG.error(error)
    end
    job.delete
  rescue Beaneater::TimedOutError
    next
  end
rescue Beaneater::NotConnected, Beaneater::UnexpectedResponse, SystemCallError => error
  LOG.error(error)
  sleep 2
end
