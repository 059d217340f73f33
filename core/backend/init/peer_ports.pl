# Tries ports between machines, and writes nothing. Perl is the only language with sockets that every Debian has.
#   listen ADDRESS PORT/PROTOCOL...        print the ports that it could take, and answer there for a minute
#   try ADDRESS TARGET:PORT/PROTOCOL...    send from this address, and print the targets that answer
use strict;
use IO::Select;
use IO::Socket::INET;

my ($mode, $address, @targets) = @ARGV;
my ($reading, $connecting, %target_of) = (IO::Select->new, IO::Select->new);
$| = 1;

if ($mode eq "listen") {
    alarm 60;
    my @sockets;
    for my $target (@targets) {
        my ($port, $protocol) = split m{/}, $target;
        my @options = $protocol eq "tcp" ? (Listen => 512, ReuseAddr => 1) : ();
        my $socket = IO::Socket::INET->new(LocalAddr => $address, LocalPort => $port, Proto => $protocol, @options) or next;
        $reading->add($socket) if $protocol eq "udp";
        $target_of{$socket} = $target;
        push @sockets, $socket;
    }
    print "listening @target_of{@sockets}\n";
    while (1) {
        for my $socket ($reading->count ? $reading->can_read : do { sleep; () }) {
            my $sender = recv $socket, my $datagram, 16, 0;
            send $socket, "!", 0, $sender if $sender && $datagram eq "gondolier";
        }
    }
}

for my $target (@targets) {
    my ($peer, $protocol) = split m{/}, $target;
    my $socket = IO::Socket::INET->new(LocalAddr => $address, PeerAddr => $peer, Proto => $protocol, Blocking => 0) or next;
    ($protocol eq "tcp" ? $connecting : $reading)->add($socket);
    $target_of{$socket} = $target;
}
my $end = time + 4;
while (($reading->count || $connecting->count) && time < $end) {
    send $_, "gondolier", 0 for $reading->handles;
    my ($readable, $writable) = IO::Select->select($reading, $connecting, undef, 0.5);
    for my $socket (@{$readable || []}) {
        print "$target_of{$socket}\n" if defined recv $socket, my $datagram, 16, 0;
        $reading->remove($socket);
    }
    for my $socket (@{$writable || []}) {
        print "$target_of{$socket}\n" if getpeername $socket;
        $connecting->remove($socket);
    }
}
