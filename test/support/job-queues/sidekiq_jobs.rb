# A Sidekiq application with the settings of docs/queues.md. Run as a program, it submits jobs.
require "json"
require "sidekiq"

redis = {
  url: "redis://mymaster",
  sentinels: JSON.parse(ENV["SENTINELS"], symbolize_names: true),
  role: :master,
  reconnect_attempts: 60,
  reconnect_delay: 0.05,
  reconnect_delay_max: 1
}
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN
Sidekiq.configure_server { |config| config.redis = redis }
Sidekiq.configure_client { |config| config.redis = redis }

def note(*words)
  File.write(ENV["JOURNAL"], "#{words.join(" ")}\n", mode: "a")
end

class Job
  include Sidekiq::Worker

  def perform(number)
    note("began", number)
    sleep 0.02
    Sidekiq.redis { |connection| connection.incr("results") }
    note("ran", number)
  end
end

def submit(number)
  Job.perform_async(number)
rescue Redis::ConnectionError
  Job.perform_async(number)
end

# A submission is SADD and LPUSH, written one after the other. A busy machine may stop the producer between the
# two; this does so every time, so that most handovers begin there.
module SlowPipeline
  def write(command)
    sleep 0.01 if command.first == :lpush
    super
  end
end

if $PROGRAM_NAME == __FILE__
  Redis::Client.prepend(SlowPipeline)
  number = Integer(ARGV[0])
  until IO.select([$stdin], nil, nil, 0)
    number += 1
    begin
      submit(number)
      note("accepted", number)
    rescue Redis::BaseError => error
      note("refused", number, error.inspect)
    end
  end
end
