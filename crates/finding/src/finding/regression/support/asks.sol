    // What the view function returned during the last call.
    bytes internal _told;

    // Calls a view function from the attacker's callback.
    function askMeanwhile(address whom, bytes memory question) external {
        (bool success, bytes memory answer) = whom.staticcall(question);
        if (success) _told = answer;
    }
