servers:
  hosts:
    Web_1: {ansible_host: 10.0.0.7}
    web-2: {ansible_host: 10.0.0.8, ansible_user: "{{ login }}"}
  vars:
    ansible_ssh_private_key_file: ~/.ssh/lab
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o ProxyCommand="ssh -W %h:%p -q door@198.51.100.1"
ungrouped:
  hosts:
    localhost: {ansible_connection: local}
