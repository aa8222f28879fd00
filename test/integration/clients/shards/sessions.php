<?php
// PHP's sessions in phpredis, with locks. Runs one round for each line on stdin.
set_error_handler(fn($level, $message) => throw new ErrorException($message));
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://127.0.0.1:$argv[1]");
ini_set('session.use_cookies', '0');
ini_set('session.cache_limiter', '');
ini_set('redis.session.locking_enabled', '1');

$ids = ['first', 'second', 'third', 'fourth'];
for ($number = 1; fgets(STDIN) !== false; $number++) {
    foreach ($ids as $i => $id) {
        session_id($id);
        session_start();
        $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
        if ($_SESSION['visits'] !== $number) throw new Exception("$_SESSION[visits] visits in round $number");
        if ($i === 0) session_regenerate_id(true);
        $ids[$i] = session_id();
        session_write_close();
    }
    // After `echo`, no further session could start.
    fwrite(STDOUT, "done\n");
}
