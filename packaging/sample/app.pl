# The sample's web application counts visits in PostgreSQL. With an argument, it is its own health check.
use strict;
use warnings;
use IO::Socket::INET;

exit !IO::Socket::INET->new('127.0.0.1:8080') if @ARGV;

open my $secret, '<', '/run/secrets/db_password' or die "cannot read the secret db_password: $!";
chomp($ENV{PGPASSWORD} = <$secret>);
$ENV{PGCONNECT_TIMEOUT} = 5;
$SIG{CHLD} = 'IGNORE';
$SIG{TERM} = $SIG{INT} = sub { exit };

my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 128, ReuseAddr => 1) or die "cannot listen: $!";
while (1) {
    my $client = $server->accept or next;
    next if fork // 1;
    alarm 10;
    my $request = do { local $/ = "\r\n\r\n"; <$client> } or exit;
    my ($address) = $request =~ /^X-Forwarded-For: ([0-9a-f.:]+)/mi;
    my $sql = 'set client_min_messages = error; create table if not exists visits (at timestamptz);'
        . ' insert into visits values (now()); select count(*) from visits';
    my ($visits) = `psql --host db --username postgres -qAtc '$sql'` =~ /(\d+)/;
    my ($status, $text) = $visits
        ? ('200 OK', "$ENV{GREETING}, " . ($address // 'neighbour') . ". This is visit $visits.")
        : ('503 Service Unavailable', 'The database does not answer.');
    print $client "HTTP/1.1 $status\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n$text\n";
    exit;
}
