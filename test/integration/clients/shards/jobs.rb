# Sidekiq with two queues at a URL. Runs one round for each line on stdin.
require 'sidekiq'

# As docs/queues.md advises.
REDIS = { url: ENV['JOBS_URL'] ||= ARGV[0], timeout: 35 }
Sidekiq.configure_server { |config| config.redis = REDIS }
Sidekiq.configure_client { |config| config.redis = REDIS }

class Count
  include Sidekiq::Worker

  def perform(queue)
    Sidekiq.redis { |redis| redis.rpush("ran:#{queue}", jid) }
  end
end

if $PROGRAM_NAME == __FILE__
  queues = %w[high low]
  worker = ['sidekiq', '-r', __FILE__, '-c', '2', *queues.flat_map { |queue| ['-q', queue] }]
  spawn('setpriv', '--pdeathsig', 'KILL', *worker, in: :close, out: File::NULL)
  $stdout.sync = true
  $stdin.each_line do
    ids = queues.map { |queue| Count.set(queue: queue).perform_async(queue) }
    ran = queues.map { |queue| Sidekiq.redis { |redis| redis.blpop("ran:#{queue}")[1] } }
    raise "#{ran} have run in place of #{ids}" unless ran == ids
    puts 'done'
  end
end
