# The application with Sidekiq, which reads REDIS_URL by itself; see applications.ts.
require "sidekiq"

Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN
Sidekiq.configure_server { |config| config.redis = { timeout: 35 } }
Sidekiq.configure_client { |config| config.redis = { timeout: 35 } }
Sidekiq.error_handlers << ->(error, _) { note("error", error.inspect) }

def note(*words)
  File.write(ENV["JOURNAL"], "#{words.join(" ")}\n", mode: "a")
end

def now
  Process.clock_gettime(Process::CLOCK_MONOTONIC, :float_millisecond)
end

class Job
  include Sidekiq::Worker

  def perform(n)
    note("ran", n)
  end
end

if $PROGRAM_NAME == __FILE__
  (1..).each do |n|
    sent = now
    Job.perform_async(n)
    note("accepted", n, "-", sent, now)
  rescue Redis::BaseError => error
    note("error", error.inspect)
  ensure
    sleep 0.05
  end
end
