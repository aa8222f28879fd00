# The applications in Ruby, which read REDIS_URL by themselves; see applications.ts.
require "sidekiq"
require "redis"

def note(*words)
  File.write(ENV["JOURNAL"], "#{words.join(" ")}\n", mode: "a")
end

class Job
  include Sidekiq::Job

  def perform(n)
    note("ran", n)
  end
end

if $PROGRAM_NAME == __FILE__
  name = ARGV[0]
  numbers = Queue.new(1..1_000_000)
  threads = Array.new(8) do
    Thread.new do
      redis = Redis.new
      until File.exist?(ENV["STOP"])
        n = numbers.pop
        begin
          reply = if name == "Sidekiq" then Job.perform_async(n)
                  elsif n.odd? then redis.incr("#{name}:count")
                  else redis.rpush("#{name}:list", n)
                  end
          note("accepted", n, reply)
        rescue StandardError => error
          note("error", n, error.inspect)
        end
        sleep 0.2 unless File.exist?(ENV["HURRY"])
      end
    end
  end
  threads.each(&:join)
end
